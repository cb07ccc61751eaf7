// Where the reader is: a frame and an instant. Pure: it is told how many milliseconds of the reader's time have passed.
// A film has two times. `at` is the reader's: it stands at each step that tells something and then moves on (see pacing.py). `time` is the
// run's: it passes between the stops only, so messages fly. Several frames may share an instant, so the frame is kept beside the time.

import { indexAt } from "./film.js";

export const EASE_MS = 320;

const BRISK = 2; // after an action, a film plays at least this much faster

export const ease = (p) => (p >= 1 ? 1 : p <= 0 ? 0 : 1 - (1 - p) ** 3);

export class Clock {
  constructor(film) {
    this.speed = 1;
    this.hurry = 1; // a film that has to be over in a given time runs faster by this factor, until somebody stops it
    this.playing = false;
    this.oneByOne = false; // wait for the reader at every step that tells something
    this.move = null;
    this.take(film);
    this.jump(0);
  }

  // For each frame the reader's time at which it comes, and the last frame up to it whose caption is told.
  take(film) {
    this.film = film;
    this.starts = [];
    this.told = [];
    let at = 0, told = 0;
    film.stops.forEach(([read, move], index) => {
      if (read) told = index;
      this.starts.push(at);
      this.told.push(told);
      at += read + move;
    });
    this.length = at;
  }

  get last() {
    return this.film.frames.length - 1;
  }

  get busy() {
    return this.playing || this.move !== null;
  }

  get ended() {
    return this.at >= this.length;
  }

  // The same run in another layout, or as a shorter film: the instant stays.
  keep(film) {
    this.take(film);
    this.seek(this.time);
  }

  // Another run: the instant stays, unless the film says where to begin.
  replace(film) {
    this.keep(film);
    if (film.start != null) this.jump(film.start);
  }

  // Stand still where a glide would end: a question is about the picture that the reader goes to, not about an instant on the way.
  stand() {
    this.pause();
    if (this.move) this.jump(this.goal);
  }

  // Go to an instant of the run.
  seek(time) {
    const { times, end } = this.film;
    this.move = null;
    this.time = Math.max(times[0], Math.min(time, end));
    this.index = indexAt(times, this.time);
    this.at = this.atOf(this.time, this.index);
  }

  jump(index) {
    this.move = null;
    this.index = Math.max(0, Math.min(this.last, index));
    this.time = this.film.times[this.index];
    this.at = this.starts[this.index];
  }

  // Go to a frame, simulated time gliding there. A step asked for while gliding counts from where the glide would end.
  glide(index) {
    index = Math.max(0, Math.min(this.last, index));
    this.move = { from: this.time, fromIndex: this.index, to: index, passed: 0 };
  }

  get goal() {
    return this.move ? this.move.to : this.index;
  }

  // The next step that tells something, after a frame; the frame behind the last one if there is none.
  nextTold(index) {
    const next = this.film.stops.findIndex(([read], other) => other > index && read);
    return next < 0 ? this.last + 1 : next;
  }

  play() {
    if (this.ended) this.jump(0);
    else if (this.move) this.jump(this.goal);
    if (this.oneByOne) this.at = Math.max(this.at, this.starts[this.index] + this.film.stops[this.index][0]); // it has been read
    this.until = this.oneByOne ? this.nextTold(this.index) : Infinity;
    this.playing = true;
  }

  pause() {
    this.playing = false;
    this.hurry = 1;
  }

  // Play what is left in so many milliseconds, if it would last longer.
  playWithin(milliseconds) {
    this.play();
    this.hurry = Math.max(1, (this.length - this.at) / milliseconds);
  }

  // Play on briskly to a frame and pause there, in so many milliseconds at most.
  playTo(index, milliseconds) {
    if (this.index >= index) return this.pause();
    this.play();
    this.until = Math.min(this.until, index);
    this.hurry = Math.max(BRISK, (this.starts[this.until] - this.at) / milliseconds);
  }

  advance(passed) {
    if (this.move) this.advanceMove(passed);
    else if (this.playing) this.advancePlay(passed * this.speed * this.hurry);
  }

  advanceMove(passed) {
    const { from, fromIndex, to } = this.move;
    this.move.passed += passed;
    const share = ease(this.move.passed / EASE_MS);
    const end = this.film.times[to];
    this.time = from + (end - from) * share;
    const index = indexAt(this.film.times, this.time);
    this.index = to > fromIndex ? Math.max(fromIndex, Math.min(index, to - 1)) : Math.min(fromIndex, Math.max(index, to));
    this.at = this.starts[this.index];
    if (share >= 1) this.jump(to);
  }

  advancePlay(passed) {
    this.at = Math.min(this.at + passed, this.length);
    if (this.at >= (this.starts[this.until] ?? this.length)) {
      this.pause();
      if (this.until <= this.last) return this.jump(this.until);
    }
    this.locate();
  }

  // From the reader's time to the frame and the instant.
  locate() {
    const { film } = this;
    this.index = indexAt(this.starts, this.at);
    const [read, move] = film.stops[this.index], from = film.times[this.index], to = film.times[this.index + 1] ?? film.end;
    const share = move ? Math.max(0, Math.min(1, (this.at - this.starts[this.index] - read) / move)) : 0;
    this.time = from + (to - from) * (film.pace === "step" ? ease(share) : share);
  }

  // The reader's time at which an instant of the run comes.
  atOf(time, index = indexAt(this.film.times, time)) {
    const { times, stops, end } = this.film, [read, move] = stops[index], span = (times[index + 1] ?? end) - times[index];
    const share = span > 0 ? Math.max(0, Math.min(1, (time - times[index]) / span)) : 0;
    return time >= end ? this.length : this.starts[index] + (share ? read + move * share : 0);
  }

  // Does simulated time run much faster now than it usually does? Then a wait is being shortened.
  get hurries() {
    const { times, stops } = this.film, gap = times[this.index + 1] - times[this.index];
    return this.film.pace === "time" && this.time > times[this.index] && gap / 1000 * this.film.slowdown > 2 * stops[this.index][1];
  }

  // Where an instant of the run lies on the scrubber, from 0 to 1; and back.
  fraction(time) {
    return this.length ? (time === undefined ? this.at : this.atOf(time)) / this.length : 0;
  }

  seekFraction(share) {
    this.move = null;
    this.at = Math.max(0, Math.min(1, share)) * this.length;
    this.locate();
    if (this.film.pace === "step") this.jump(this.index);
  }
}
