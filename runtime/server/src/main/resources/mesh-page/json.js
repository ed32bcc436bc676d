// Shows values. JSON is indented and can be folded. It is read from its text, so numbers keep all their digits.

import { el, fold, number, preview } from './dom.js';

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s,:{}[\]"]+/g;
const CLOSERS = { '{': '}', '[': ']' };

/** A container with a shorter text stays on one line. */
const LINE_CHARS = 60;

/** A nested container with a longer text begins folded, and so does a longer string. */
const OPEN_CHARS = 600;
const MEMBERS_AT_ONCE = 100;

/** Shows any text, and formats it if it is JSON. Returns nothing for an empty one. */
export function formatted(text) {
  const tree = text && treeOf(text);
  return tree ? el('div.json', line(tree, '', true)) : text && el('pre', text);
}

/** Works like {@link formatted} where there is little room: a long value begins folded. */
export function foldedValue(text) {
  const tree = treeOf(text);
  return tree?.members ? el('div.json', line(tree, '', false, 0)) : preview('pre', withoutNotes(text));
}

/** Returns JSON without the white space in which a library notes types, and any other text as it is. */
export const withoutNotes = text => /\s$/.test(text) && treeOf(text) ? text.trimEnd() : text;

/** Returns nothing unless the text is JSON. A node has its first `token`, and may have a `name` and `members`. */
function treeOf(text) {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const open = [{ members: [] }];
  let name;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    const parent = open.at(-1);
    if (token === CLOSERS[parent.token]) {
      parent.chars = index - open.pop().index;
    } else if (parent.token === '{' && !name) {
      name = token;
    } else {
      const node = { name, token, index, members: CLOSERS[token] && [] };
      parent.members.push(node);
      if (node.members) open.push(node);
      name = undefined;
    }
  }
  return open[0].members[0];
}

/** Writes a string without needless escapes, such as those of letters outside ASCII. */
const plain = token => JSON.stringify(JSON.parse(token));
const nameOf = ({ name }) => name && [el('span.name', plain(name)), ': '];

function inline(node) {
  const { token, members } = node;
  if (members) return [nameOf(node), token, members.map((it, i) => [i > 0 && ', ', inline(it)]), CLOSERS[token]];
  return [nameOf(node), token.startsWith('"') ? el('span.string', plain(token)) : token];
}

function line(node, comma, isRoot = false, openChars = OPEN_CHARS) {
  const { token, members, chars } = node;
  if (!members && !isRoot && token.length > OPEN_CHARS) {
    const hint = el('span.hint', `${token.slice(0, LINE_CHARS).toWellFormed()}…`);
    return fold({}, [nameOf(node), hint], () => el('div.members', inline({ token }), comma));
  }
  if (!members || chars <= LINE_CHARS) return el('div', inline(node), comma);
  const count = `${number(members.length)} ${token === '{' ? 'field' : 'item'}${members.length === 1 ? '' : 's'}`;
  return fold({ isOpen: isRoot || chars <= openChars },
    [nameOf(node), token, el('span.hint', ` ${count} ${CLOSERS[token]}${comma}`)],
    () => [el('div.members', linesFrom(members, 0)), CLOSERS[token], comma]);
}

function linesFrom(members, from) {
  const next = from + MEMBERS_AT_ONCE;
  return [
    members.slice(from, next).map((it, i) => line(it, from + i < members.length - 1 ? ',' : '')),
    next < members.length && fold({}, el('span.hint', `${number(members.length - next)} more`), () => linesFrom(members, next)),
  ];
}
