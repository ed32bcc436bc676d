// Shows the stack of a Java, Python or TypeScript worker, with the frames of the mesh's library folded away.

import { counted, el } from './dom.js';

/** Matches a frame of Python with its lines of source, or else one line. */
const ITEM = /^ {2}File ".*(?:\n {4}.*)*|^.*/gm;

const OF_LIBRARY = [
  /^\tat (?:\S*\/)?dev\.mesh\.(?:task|workflow|client|json|persistence|spring|langchain4j)\./,
  /^ {2}File "[^"]*[/\\]mesh(?:\.py"|[/\\](?:\w+[/\\])?_[a-z])/,
  /^ +at .*[/\\](?:mesh-coordinator|runtime[/\\]typescript)[/\\](?:dist|src)[/\\]/,
];

/** The frames of the platform, which are folded only together with frames of the library. */
const OF_PLATFORM = [
  /^\tat (?:\S*\/)?(?:java|jdk|scala|org\.apache\.pekko)\.|^\t\.\.\.$/,
  /^ {2}File "[^"]*[/\\](?:asyncio[/\\]|concurrent[/\\]futures[/\\]|threading\.py|contextlib\.py)/,
  /^ +at (?:.*\(|async )?(?:node:|<anonymous>)/,
];

const isAmong = (patterns, item) => patterns.some(it => it.test(item));

export function frames(stack) {
  if (!stack) return undefined;
  const runs = [];
  for (const item of stack.match(ITEM)) {
    const isForeign = isAmong(OF_LIBRARY, item) || isAmong(OF_PLATFORM, item);
    if (runs.at(-1)?.isForeign === isForeign) runs.at(-1).items.push(item);
    else runs.push({ isForeign, items: [item] });
  }
  return el('div.frames', runs.map(({ items }) => {
    const text = el('pre', items.join('\n'));
    const label = `${counted(items.length, 'frame')} of the library`;
    return items.some(it => isAmong(OF_LIBRARY, it)) ? el('details', el('summary', label), text) : text;
  }));
}
