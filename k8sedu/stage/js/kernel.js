// Talking with Python: what the reader does goes there, another film or a word comes back. A reply comes after its film.

import { download } from "./parts.js";

export async function ask(player, question) {
  const isPlaying = player.clock.playing;
  player.clock.stand();
  player.settled();
  player.run();
  receive(player, await request(player, question, "action", isPlaying));
}

// Send a question with the place in the film, and return the reply.
export async function request(player, question, kind, isPlaying = player.clock.playing) {
  const { clock, model, root } = player, isAction = kind === "action";
  if (isAction) (player.lastAction = question), root.setAttribute("aria-busy", "true");
  const reply = await model.send({ ...question, time_us: Math.round(clock.time), step: player.wholeStep, is_playing: isPlaying }, kind);
  const hasFailed = Boolean(reply.error || reply.is_gone);
  if (player.lastAction === question) root.removeAttribute("aria-busy");
  if (isAction) player.terminal.done(question, hasFailed);
  if (isAction && hasFailed) player.handles.putBack();
  return reply;
}

export function receive(player, reply) {
  if (reply.error) player.boxes.tell(reply.error);
  if (reply.html) download(reply.html, reply.name);
}
