// Folds the spans of a task, so that no level of the timeline has many rows. A row is a span, or a group with `spans`.

/** A shape belongs to a loop if it comes so often. */
const MIN_TURNS = 4;
const MIN_LOOP_SPANS = 8;
const MAX_ROWS = 50;
const MAX_NAMED_SHAPES = 3;

export function foldLoops(spans) {
  const turns = new Map();
  spans.forEach(({ shape }) => turns.set(shape, (turns.get(shape) ?? 0) + 1));
  const runs = [];
  for (const span of spans) {
    const isInLoop = span.shape !== undefined && turns.get(span.shape) >= MIN_TURNS;
    if (runs.at(-1)?.isInLoop === isInLoop) runs.at(-1).spans.push(span);
    else runs.push({ isInLoop, spans: [span] });
  }
  return parts(runs.flatMap(it => it.isInLoop && it.spans.length >= MIN_LOOP_SPANS ? loop(it.spans) : it.spans));
}

function loop(spans) {
  const shapes = [...new Set(spans.map(it => it.shape))];
  const more = shapes.length > MAX_NAMED_SHAPES ? ` and ${shapes.length - MAX_NAMED_SHAPES} more` : '';
  return group(`loop of ${shapes.slice(0, MAX_NAMED_SHAPES).join(', ')}${more}`, spans);
}

/** Cuts too many rows into parts of equal size. The last row stays outside, because it shows where the task stands. */
function parts(rows) {
  if (rows.length <= MAX_ROWS) return rows;
  let size = MAX_ROWS;
  while (size * MAX_ROWS < rows.length) size *= 10;
  const others = rows.slice(0, -1);
  const cut = Array.from({ length: Math.ceil(others.length / size) }, (none, i) => others.slice(i * size, (i + 1) * size));
  return [...cut.map(it => it.length === 1 ? it[0] : group(`${titleOf(it[0])} … ${titleOf(it.at(-1))}`, it)), rows.at(-1)];
}

const titleOf = ({ label, task }) => task ? `${label} ${task}` : label;

function group(label, rows) {
  const spans = rows.flatMap(it => it.spans ?? it);
  return {
    key: `from ${spans[0].key}`, type: 'group', label, spans, rows: () => parts(rows),
    from: spans[0].from,
    to: spans.some(it => it.to === undefined) ? undefined : spans.reduce((latest, it) => Math.max(latest, it.to), 0),
    isDerived: spans[0].isDerived || Boolean(spans[0].unknown),
  };
}
