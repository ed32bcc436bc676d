// Builds elements. Data of the mesh only ever becomes text nodes, so it cannot inject markup.
// Control and direction characters are shown by their codes, so they cannot hide or reorder text.

const SVG_TAGS = new Set(['svg', 'g', 'line', 'circle', 'rect', 'path', 'polyline', 'text', 'title']);
const SHORT_TEXT = 22;
const PREVIEW_CHARS = 120;
const FIRST_LINES = 5;
const SYMBOLS = { good: '✓', warn: '!', bad: '✕', busy: '▸', quiet: '○' };
const STATES = {
  good: ['up', 'healthy', 'completed', 'approved', 'yes'],
  warn: ['suspect', 'degraded', 'expired', 'stopped', 'stopping'],
  bad: ['failed', 'stuck', 'no-quorum', 'rejected', 'no'],
  busy: ['running', 'awarded', 'open'],
};
const HANDLERS = ['onclick', 'onsubmit', 'onchange', 'oninput', 'onkeydown', 'ontoggle'];
const LABELS = ['title', 'aria-label'];

/**
 * Matches a control or invisible character. Tabs and line breaks stay, and so do the joiners that emoji and some scripts
 * need, unless they follow an ASCII character.
 */
const UNSEEN = /([[\p{Cc}\p{Zl}\p{Zp}[\p{Cf}&&\p{DI}]]--[\t\n\r\p{Join_Control}]]|\r(?!\n)|(?<!\P{ASCII})\p{Join_Control})/gv;

const codeOf = character => `⟨U+${character.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')}⟩`;
const visible = text => text.replace(UNSEEN, codeOf);

/** Marks each code in a text, so that it differs from the same letters typed by a user. */
const marked = text => text.split(UNSEEN).map((part, i) => i % 2 === 0 ? part : el('span.control', codeOf(part)));

/** Asks the user a question in the browser's dialog. */
export const confirmed = question => confirm(visible(question));

const isShown = value => value !== undefined && value !== null && value !== false && value !== '';

/** Makes an element from `tag.class.class`, optional attributes, and children. */
export function el(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = SVG_TAGS.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);
  classes.forEach(name => element.classList.add(name));
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith('on')) element[name] = value;
    else if (isShown(value)) element.setAttribute(name, LABELS.includes(name) ? visible(`${value}`) : value);
  }
  const nodesOf = child => typeof child !== 'string' ? child : SVG_TAGS.has(tag) ? visible(child) : marked(child);
  children.flat(Infinity).flatMap(nodesOf).filter(isShown).forEach(child => element.append(child));
  return element;
}

/**
 * Replaces the content of an element. A node with unchanged attributes stays, and with it the focus, the selected text
 * and what the user has typed or unfolded. A `data-key` keeps such a node from being reused for another subject.
 */
export function fill(element, ...content) {
  patch(element, el('div', content));
}

function patch(shown, wanted) {
  const children = [...wanted.childNodes];
  children.forEach((child, i) => {
    const old = shown.childNodes[i];
    if (!old) shown.append(child);
    else if (!isSame(old, child)) old.replaceWith(child);
    else if (old instanceof Element && old.localName !== 'output') {
      HANDLERS.filter(name => old[name] !== child[name]).forEach(name => old[name] = child[name]);
      if (old.open) unfold(child);
      patch(old, child);
    }
  });
  [...shown.childNodes].slice(children.length).forEach(rest => rest.remove());
}

function isSame(old, wanted) {
  if (old.localName === 'details' && wanted.localName === 'details' && old.dataset.key === wanted.dataset.key) wanted.open = old.open;
  return old.cloneNode().isEqualNode(wanted.cloneNode());
}

/** For each fold, the function that makes its content. */
const folded = new WeakMap();

/** Makes a fold whose content is made only when it is open. The `key` names its subject, see {@link fill}. */
export function fold({ key, isOpen = false }, summary, content) {
  const ontoggle = ({ target }) => target.open && unfold(target, content);
  const element = el('details', { 'data-key': key, ontoggle }, el('summary', summary));
  folded.set(element, content);
  element.open = isOpen;
  if (isOpen) unfold(element);
  return element;
}

function unfold(element, content = folded.get(element)) {
  if (content && element.childNodes.length === 1) element.append(el('div', content()));
}

export const toneOf = state => Object.keys(STATES).find(tone => STATES[tone].includes(state)) ?? 'quiet';
export const symbolOf = state => SYMBOLS[toneOf(state)];

/** Shows a state by colour, symbol and word, so that no reader depends on colour. */
export const badge = (text, tone = toneOf(text)) =>
  el(`span.badge.${tone}`, el('span', { 'aria-hidden': 'true' }, `${SYMBOLS[tone]} `), text);

export const lines = items => items.map(item => el('div', item));

/** Shows the first items on a line each, and folds the others. */
export const firstLines = (items, shown = FIRST_LINES) => [
  lines(items.slice(0, shown)),
  items.length > shown && el('details', el('summary', `${number(items.length - shown)} more`), lines(items.slice(shown))),
];

/** Folds items under a label, if there are any. */
export const folding = (label, items) => items.length > 0 && el('details.folded', el('summary', label), items);

/** Shows a short text whole, and a long one folded. `tag` is the element for the whole text. */
export const preview = (tag, text) => text.length <= PREVIEW_CHARS
  ? el(tag, text)
  : el('details.preview', el('summary', el('span', `${text.slice(0, PREVIEW_CHARS).toWellFormed()}…`)), el(tag, text));

let numbers; // made at first use, because the browser must load its locale for that

export function number(value) {
  numbers ??= new Intl.NumberFormat(undefined, { maximumFractionDigits: 2 });
  return value === undefined || value === null ? undefined : numbers.format(value);
}

export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? '' : 's'}`;

export function figure(label, value) {
  const text = el('p', value);
  text.className = text.textContent.length <= SHORT_TEXT ? 'large' : '';
  return isShown(value) && el('div.card', el('p.quiet', label), text);
}

export function time(iso) {
  const date = new Date(iso);
  const isToday = date.toDateString() === new Date().toDateString();
  return iso && el('time', { datetime: iso, title: iso }, isToday ? date.toLocaleTimeString() : date.toLocaleString());
}

const UNITS = [['d', 86_400_000], ['h', 3_600_000], ['min', 60_000], ['s', 1000]];

/** Reads a duration like PT1H2M3.5S, and returns its milliseconds. */
export function millisOf(iso) {
  const part = unit => Number(new RegExp(`([\\d.]+)${unit}`).exec(iso)?.[1] ?? 0);
  return 1000 * (3600 * part('H') + 60 * part('M') + part('S'));
}

/** Writes a duration in its largest unit, like "3 min" or "1.5 s". */
export function duration(millis) {
  const [unit, size] = UNITS.find(([, it]) => millis >= it) ?? ['ms', 1];
  const count = millis / size;
  return `${number(count < 10 && unit !== 'min' ? Math.floor(10 * count) / 10 : Math.floor(count))} ${unit}`;
}

/** Writes a duration in its two largest units, like "3 min 20 s". */
export function fineDuration(millis) {
  const index = UNITS.findIndex(([, size]) => millis >= size);
  if (index < 0 || millis < 60_000) return duration(millis);
  const [[unit, size], [smallUnit, smallSize]] = UNITS.slice(index);
  const rest = Math.floor(millis % size / smallSize);
  return `${number(Math.floor(millis / size))} ${unit}${rest > 0 ? ` ${rest} ${smallUnit}` : ''}`;
}

function distance(iso) {
  const seconds = Math.trunc((Date.now() - Date.parse(iso)) / 1000);
  if (seconds === 0) return 'now';
  return seconds > 0 ? `${duration(1000 * seconds)} ago` : `in ${duration(-1000 * seconds)}`;
}

/** Shows a time as "3 min ago" or "in 3 min". The text follows the browser's clock. */
export const ago = iso => iso && el('time.ago', { datetime: iso, title: new Date(iso).toLocaleString() }, distance(iso));

const since = iso => fineDuration(Math.max(0, Date.now() - Date.parse(iso)));

/** Shows the time that has passed since a moment, by the browser's clock. */
export const elapsed = iso => el('time.elapsed', { datetime: iso }, since(iso));

setInterval(() => {
  document.querySelectorAll('time.ago').forEach(it => fill(it, distance(it.dateTime)));
  document.querySelectorAll('time.elapsed').forEach(it => fill(it, since(it.dateTime)));
}, 1000);

/** Makes a table. `columns` maps each heading to a function that makes a row's cell. A row's key is its id or name. */
export function table(rows, whenEmpty, columns) {
  if (rows.length === 0) return el('p.card.quiet', whenEmpty);
  function wrapped(content) {
    const cell = el('div', content);
    cell.className = cell.textContent.length <= SHORT_TEXT ? 'short' : 'long';
    return cell;
  }
  const cells = row =>
    Object.entries(columns).map(([label, cell]) => el('td', { 'data-label': label }, wrapped(cell(row))));
  return el('table',
    el('thead', el('tr', Object.keys(columns).map(label => el('th', { scope: 'col' }, label)))),
    el('tbody', rows.map(row => el('tr', { 'data-key': row.id ?? row.name ?? row.kind }, cells(row)))));
}

export const field = (label, attributes) => el('label', label, el('input', attributes));

const busyForms = new WeakSet();

/** Makes a form with one button. The text that `action` returns or throws appears beside the button. */
export function form(label, action, ...fields) {
  async function onsubmit(event) {
    event.preventDefault();
    const shown = event.target;
    if (busyForms.has(shown)) return;
    const report = content => fill(shown.lastChild, content);
    busyForms.add(shown);
    report(el('span.quiet', '…'));
    try {
      report(await action(Object.fromEntries(new FormData(shown)), report));
    } catch (failure) {
      report(badge(failure.message, 'bad'));
    }
    busyForms.delete(shown);
  }
  return el('form.row', { onsubmit, 'aria-label': label }, fields, el('button', label), el('output'));
}
