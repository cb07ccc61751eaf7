// What the checked modules use of a decoded film (see encoding.py) and of the modules that have no types.

import type { Column } from "./column.js";
import type { Curtain } from "./curtain.js";
import type { Description } from "./description.js";
import type { Handles } from "./handles.js";
import type { Pointing } from "./pointing.js";
import type { Kind } from "./requests.js";
import type { RunningLab } from "./running.js";
import type { Scrubber } from "./scrubber.js";
import type { Terminal } from "./terminal.js";
import type { Zoom } from "./zoom.js";

/** A string, a row of the table of words, or a countdown. */
export type Text = string | number | [number, string | number, number?];
export type Say = (text: Text | undefined) => string;
export type Send = (control: string, value: unknown) => void;
export type Point = { clientX: number; clientY: number };
export type Axis = { start: number; end: number; left: number; right: number; top: number; bottom: number };
export type Chapter = { first: number; last: number };
export type Handle = { control: string; stops: [number, number][]; unit: string; home: number };

/** A line of a lab's script (see script_panel.py). */
export type ListedLine = [time: number, text: string, outcomes: [time: number, isFutile: boolean, text: string[]][], isFixed: boolean, isSetup: boolean];
export type Reply = { is_gone?: boolean; stretch?: Record<string, any>; error?: string; examples?: string[]; words?: string[]; why?: Record<string, [time: string, text: string][]> };

/** A command in the scrollback. */
export interface Entry {
  command: string;
  output?: { en: string; zh: string };
  hasFailed?: boolean;
  /** The request that Python has not answered yet. */
  question?: object;
  element?: HTMLElement;
}

/** The fields of all kinds of controls; each kind has those of its class in document.py. */
export interface Control {
  kind: "button" | "toggle" | "choice" | "slider" | "range" | "textbox" | "editor" | "prompt";
  id: string;
  label: Text;
  value: any;
  is_harmful: boolean;
  options: [string, Text][];
  low: number;
  high: number;
  step: number;
  form: string;
  rows: number;
  apply: Text;
  known: string[];
  printed: Text;
  failed: boolean;
}

/** All steps of a long run, without their pictures (see stretches.py). */
export interface Outline {
  key_steps: number[];
  times: number[];
  reads: number[];
  moves: number[];
  jumps: [label: [string, string], steps: number[]][];
  end_us: number;
}

export interface Frame {
  time: number;
  kind: string;
  actor: string;
  title: Text;
  /** Whether this only holds the place of a frame that the kernel has not drawn yet. */
  isGap?: boolean;
  axis: number[];
  viewport: number[];
  stages: Text[];
  stage: number;
  handles: [shape: string, control: string, stops: [number, number][], value: number, unit?: string][];
  description: Text[][];
}

export interface Film {
  frames: Frame[];
  times: number[];
  end: number;
  end_us: number;
  start: number | null;
  poster: number;
  isShort?: boolean;
  isPhone?: boolean;
  /** Only a long run with a kernel has these. */
  keySteps?: number[];
  pace: "time" | "step";
  is_walkthrough?: boolean;
  paper: number[];
  stops: [read: number, move: number][];
  bands: [start: number, end: number, text: Text, role: string, isFaint: boolean][];
  marks: [time: number, icon: string, label: Text][];
  jumps: [label: Text, steps: number[], short: Text][];
  icons: Record<string, [string, boolean]>;
  words: [string, string][];
  menus: Record<string, [string, Text][]>;
  controls: Control[];
  source: string;
  notice: Text;
  plays: boolean;
  script?: { can_continue: boolean };
}

export interface Clock {
  time: number;
  index: number;
  goal: number;
  last: number;
  length: number;
  speed: number;
  playing: boolean;
  oneByOne: boolean;
  told: number[];
  hurries: boolean;
  at: number;
  starts: number[];
  film: Film;
  until: number;
  hurry: number;
  move: object | null;
  play(): void;
  replace(film: Film): void;
  take(film: Film): void;
  advance(passed: number): void;
  pause(): void;
  atOf(time: number): number;
  fraction(time?: number): number;
  seekFraction(share: number): void;
  seek(time: number): void;
  jump(index: number): void;
  stand(): void;
}

export interface Sprite {
  id: string;
  order: number;
  shape: { label?: Text; clickable?: boolean };
  element: SVGElement;
  leaving?: boolean;
  range?: [low: number, high: number, value: number, text: string];
  isVisible: boolean;
  write(name: string, value: string | number): void;
  style(name: string, value: string): void;
  cover(isCovered: boolean): void;
  isDescribed?: boolean;
  mute(isMute: boolean): void;
  slide(range: Sprite["range"]): void;
}

export interface Model {
  get(name: string): any;
  send(request: object, kind?: Kind): Promise<Reply>;
  link?: () => Promise<string>;
}

export interface Player {
  model: Model;
  film: Film;
  clock: Clock;
  language: string;
  isLive: boolean;
  isPoster: boolean;
  isShort: boolean;
  isTelephone: boolean;
  el: HTMLElement;
  gone: AbortController;
  root: HTMLElement;
  picture: HTMLElement;
  main: HTMLElement;
  stageSvg: SVGSVGElement;
  stage: { sprites: Map<string, Sprite>; lineOf(sprite: Sprite): Sprite[] };
  details: { choose(sprite: Sprite): void };
  task: { element: HTMLElement; controls: HTMLElement; buttons: HTMLElement; verdict: HTMLElement; isShown: boolean; fill(): void };
  boxes: {
    element: HTMLElement;
    opened?: Element;
    copied(value: string, rows: number): HTMLElement[];
    open(box: HTMLElement, place?: { x: number; y: number; isEnd?: boolean }): void;
    shut(): void;
    box(name: string, ...children: HTMLElement[]): HTMLElement;
    help(): void;
    source(): void;
    link(): void;
  };
  lab?: RunningLab;
  isLecture: boolean;
  wholeStep: number;
  isStill(): boolean;
  reportStep(): void;
  controls: Column;
  curtain: Curtain;
  description: Description;
  handles: Handles;
  pointing: Pointing;
  scrubber: Scrubber;
  terminal: Terminal;
  zoom: Zoom;
  layout: { measure(): void; heights(): number[] };
  camera: { write(): void };
  say: Say;
  word(name: string, ...values: (string | number)[]): string;
  ask(question: object): void;
  skip(turn: number): void;
  go(index: number): void;
  seek(act: () => void): void;
  toggle(): void;
  run(): void;
  replace(): void;
  setOneByOne(isOn: boolean): void;
  speak(language: string): void;
  fullScreen(): void;
}
