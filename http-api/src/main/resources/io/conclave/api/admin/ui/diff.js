// Compares two lists of lines.

const CONTEXT = 2;
const TABLE_CELLS_MAX = 1_000_000;

/** Returns pairs of a sign and a line. The sign is -, +, a space, or … for unchanged lines that are left out. */
export function difference(before, after) {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < shorter - head && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const all = [
    signed(' ', before.slice(0, head)),
    edits(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    signed(' ', before.slice(before.length - tail))].flat();
  const shown = [];
  all.forEach((line, at) => {
    if (all.slice(Math.max(0, at - CONTEXT), at + CONTEXT + 1).some(([sign]) => sign !== ' ')) shown.push(line);
    else if (shown.at(-1)?.[0] !== '…') shown.push(['…', '']);
  });
  return shown;
}

const signed = (sign, lines) => lines.map(line => [sign, line]);

/** Keeps the longest common subsequence. Lists that are too long for its table count as replaced. */
function edits(before, after) {
  const width = after.length + 1;
  if ((before.length + 1) * width > TABLE_CELLS_MAX) return signed('-', before).concat(signed('+', after));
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
