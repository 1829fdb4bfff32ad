// Compares two lists of lines.

const CONTEXT = 2;
/** The comparison takes quadratic time, so it covers this many lines from the first that differs. */
const LINES_MAX = 2000;

/**
 * Returns lines as pairs of a sign and a text, and whether later differences were left out. The sign is -, +, a space,
 * or … for unchanged lines that are not shown.
 */
export function difference(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < shorter - head && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const changed = [before, after].map(lines => lines.slice(head, lines.length - tail));
  const isPartial = changed.some(lines => lines.length > LINES_MAX);
  const middle = edits(...changed.map(lines => lines.slice(0, LINES_MAX)));
  // The edits after the last common line of a partial comparison only result from the cut.
  const lastCommon = middle.findLastIndex(([sign]) => sign === ' ');
  if (isPartial && lastCommon >= 0) middle.length = lastCommon + 1;
  const all = [signed(' ', before.slice(0, head)), middle, isPartial ? [] : signed(' ', before.slice(before.length - tail))].flat();
  const shown = [];
  all.forEach((line, at) => {
    if (all.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some(([sign]) => sign !== ' ')) shown.push(line);
    else if (shown.at(-1)?.[0] !== '…') shown.push(['…', '']);
  });
  return {lines: shown, isPartial};
}

const signed = (sign, lines) => lines.map(line => [sign, line]);

/** Keeps the longest common subsequence. */
function edits(before, after) {
  const width = after.length + 1;
  const common = new Uint16Array((before.length + 1) * width);
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      const at = i * width + j;
      common[at] = before[i] === after[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }
  const lines = [];
  let i = 0;
  let j = 0;
  while (i < before.length && j < after.length) {
    if (before[i] === after[j]) {
      lines.push([' ', before[i++]]);
      j++;
    } else if (common[(i + 1) * width + j] >= common[i * width + j + 1]) lines.push(['-', before[i++]]);
    else lines.push(['+', after[j++]]);
  }
  return lines.concat(signed('-', before.slice(i)), signed('+', after.slice(j)));
}
