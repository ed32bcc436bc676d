// Shows what programs have written. Terminal colours become classes. Only the output of a command loses its other sequences.

import { el } from './dom.js';
import { formatted } from './json.js';

/** Matches the sequences of ECMA-48: CSI with its parameters and last letter, OSC, and the short ones. */
// eslint-disable-next-line no-control-regex
const SEQUENCE = /\x1b(?:\[([0-?]*)[ -/]*([@-~]|$)|\][^\x07\x1b\n]*(?:\x07|\x1b\\)?|[ -/]*[0-~]?)/g;
const COLOURS = ['grey', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'grey'];
const HEADLINE_CHARS = 200;

/** Returns the first line of a text, without its colours. */
export function headline(text = '') {
  const [line] = text.replace(SEQUENCE, (all, codes, letter) => letter === 'm' ? '' : all).trim().split(/\r?\n/, 1);
  return line.length > HEADLINE_CHARS ? `${line.slice(0, HEADLINE_CHARS)}…` : line;
}

/** Makes the nodes of a text with colours. Other sequences stay in the text. */
export function output(text) {
  const nodes = [];
  let style = {};
  let from = 0;
  function addUpTo(end) {
    const part = text.slice(from, end);
    const classes = [style.colour && `.ansi-${style.colour}`, style.isBold && '.ansi-bold'].filter(Boolean).join('');
    if (part) nodes.push(classes ? el(`span${classes}`, part) : part);
  }
  for (const match of text.matchAll(SEQUENCE)) {
    if (match[2] !== 'm') continue;
    addUpTo(match.index);
    from = match.index + match[0].length;
    style = restyled(style, match[1].split(';'));
  }
  addUpTo(text.length);
  return nodes;
}

/** Makes the nodes of a text that a terminal would show. */
export const terminal = text => output(text.split('\n').map(withoutOverwritten).join('\n')
  .replace(SEQUENCE, (all, codes, letter) => letter === 'm' ? all : ''));

/** Keeps the last state of a line that a progress bar has written again and again, and the colours set before. */
function withoutOverwritten(line) {
  const states = line.split('\r');
  const last = Math.max(0, states.findLastIndex(it => it.replace(SEQUENCE, '')));
  return states.map((it, i) => i < last ? (it.match(SEQUENCE) ?? []).join('') : it).join('');
}

/** Applies the codes of one sequence. Backgrounds and free colours are ignored, since they may not suit the theme. */
function restyled(before, codes) {
  let style = { ...before };
  while (codes.length > 0) {
    const code = Number(codes.shift());
    if (code === 0) style = {};
    else if (code === 1 || code === 22) style.isBold = code === 1;
    else if (code >= 30 && code <= 37 || code >= 90 && code <= 97) style.colour = COLOURS[code % 10];
    else if (code === 39) style.colour = undefined;
    else if (code === 38 || code === 48) {
      const [mode, index] = codes.splice(0, codes[0] === '5' ? 2 : 4);
      if (code === 38) style.colour = mode === '5' && index < 16 ? COLOURS[index % 8] : undefined;
    }
  }
  return style;
}

/** Reads the result of a command; returns nothing for any other text. */
function commandResult(text) {
  try {
    const result = JSON.parse(text);
    return typeof result.stdout === 'string' && typeof result.stderr === 'string' ? result : undefined;
  } catch {
    return undefined;
  }
}

const streams = ({ stdout, stderr, truncated, stored, cwdMissing }) => [
  stdout && [el('p.quiet.small', 'Standard output'), el('pre', terminal(stdout))],
  stderr && [el('p.quiet.small', 'Standard error'), el('pre', terminal(stderr))],
  !stdout && !stderr && !truncated && el('p.quiet.small', 'The command has printed nothing.'),
  (truncated || stored) && el('p.quiet.small', 'This is only a part of the output.'),
  cwdMissing && el('p.quiet.small', 'The command ran in an empty folder, because the peer lacks its folder.'),
];

/** Shows the result of a task of this kind. */
export function result(text, kind) {
  const command = kind === 'exec' && commandResult(text);
  return command ? [el('p', `Exit code ${command.exitCode}`), streams(command)] : formatted(text);
}

/** Shows an error. The error of a command may have the command's output as JSON in its second line. */
export function error(text) {
  const [reason, ...rest] = text.split('\n');
  const command = rest.length === 1 && commandResult(rest[0]);
  return command ? [el('pre', output(reason)), streams(command)] : el('pre', output(text));
}
