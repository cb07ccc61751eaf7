// Talking with Python: what the reader does goes there, another film or a word comes back.

import { download } from "./parts.js";

export function ask(player, question) {
  const { clock, model, root } = player, isPlaying = clock.playing;
  clock.stand();
  player.terminal.asked();
  player.settled(); // before the question: Python would send this place back after its answer, and the new film would stop there
  player.run();
  root.setAttribute("aria-busy", "true");
  const place = { time_us: Math.round(clock.time), step: player.wholeStep, is_playing: isPlaying };
  const gone = () => receive(player, { error: player.word("gone") });
  hasKernel(model).then((has) => (has ? model.send({ ...question, ...place }) : setTimeout(gone))); // after this click, which closes boxes
}

// After a restart of the kernel, what is sent gets lost without a word.
export async function hasKernel(model) {
  const manager = model.widget_manager;
  return !manager || manager.get_model(model.get("key")).then((whole) => whole.comm_live !== false, () => false);
}

export function receive(player, message) {
  player.root.removeAttribute("aria-busy");
  if (message.done || message.error) player.terminal.done(!message.done);
  if (message.error) player.handles.putBack();
  if (!player.lab?.receive(message) && message.error) player.boxes.tell(message.error);
  if (message.ticket) player.longRun.receive(message);
  if (message.html) download(message.html, message.name);
}
