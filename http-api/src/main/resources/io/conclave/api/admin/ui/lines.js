// Compares a stored text with a typed one. A text area knows only \n, so the stored line ends are put back here.

import {visible} from './bytes.js';
import {dim, h, note} from './dom.js';

/** Changed parts with more pairs of lines count as replaced as a whole. */
const PAIRS_MAX = 1_000_000;
const CONTEXT_LINES = 2;
const SHOWN_LINES_MAX = 400;
const SHOWN_CHARS_MAX = 600;

const linesOf = text => text.split(/\r\n|\r|\n/);

/** Returns pairs of an old and a new line number. One of them is null for a removed or an added line. */
function align(old, now) {
  let head = 0, tail = 0;
  const shorter = Math.min(old.length, now.length);
  while (head < shorter && old[head] === now[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === now.at(-1 - tail)) tail++;
  const [rows, columns] = [old.length - head - tail, now.length - head - tail];
  const isSmall = rows * columns <= PAIRS_MAX;
  const isSame = (i, j) => isSmall && old[head + i] === now[head + j];
  const common = new Uint16Array(isSmall ? (rows + 1) * (columns + 1) : 0);
  const at = (i, j) => common[i * (columns + 1) + j] ?? 0;
  for (let i = rows - 1; isSmall && i >= 0; i--) {
    for (let j = columns - 1; j >= 0; j--) {
      common[i * (columns + 1) + j] = isSame(i, j) ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  const pairs = Array.from({length: head}, (_, n) => [n, n]);
  for (let i = 0, j = 0; i < rows || j < columns;) {
    if (i < rows && j < columns && isSame(i, j)) pairs.push([head + i++, head + j++]);
    else if (j === columns || i < rows && at(i + 1, j) >= at(i, j + 1)) pairs.push([head + i++, null]);
    else pairs.push([null, head + j++]);
  }
  for (let n = tail; n > 0; n--) pairs.push([old.length - n, now.length - n]);
  return pairs;
}

/** Each line that stays keeps its end. A new line gets the end of the stored line before it. */
export function withLineEndsOf(stored, typed) {
  if (!stored.includes('\r')) return typed;
  const ends = stored.match(/\r\n|\r|\n/g);
  const now = linesOf(typed);
  let end = ends[0];
  return align(linesOf(stored), now).map(([from, to]) => {
    end = ends[from] ?? end;
    return to === null ? '' : now[to] + (to < now.length - 1 ? end : '');
  }).join('');
}

/** Shows the changed lines with their neighbours. A missing key is null. */
export function differenceOf(stored, wanted) {
  const [old, now] = [stored, wanted].map(text => text === null ? [] : linesOf(text));
  const pairs = align(old, now);
  const differs = pair => pair.includes(null);
  if (!pairs.some(differs)) return note('Only the line ends differ.');
  const shown = [...pairs.keys()].filter(n => pairs.slice(Math.max(0, n - CONTEXT_LINES), n + CONTEXT_LINES + 1).some(differs))
    .slice(0, SHOWN_LINES_MAX + 1);
  const [removed, added] = [1, 0].map(side => pairs.find(pair => pair[side] === null)?.[1 - side]);
  const first = firstDifference(old[removed] ?? '', now[added] ?? '');
  return h('pre', {class: 'diff', tabindex: 0}, shown.map((n, place) => {
    const [from, to] = pairs[n];
    const [element, sign] = to === null ? ['del', '-'] : from === null ? ['ins', '+'] : ['span', ' '];
    return place === SHOWN_LINES_MAX ? dim('… and more') : [
      n > (shown[place - 1] ?? -1) + 1 && dim('…'),
      h(element, {}, `${sign} ${excerpt(old[from] ?? now[to], from === removed || to === added ? first : 0)}`)];
  }));
}

function firstDifference(one, other) {
  let at = 0;
  while (at < one.length && one[at] === other[at]) at++;
  return at;
}

/** A long line is shown around the place of its change. */
function excerpt(line, place) {
  const start = line.length <= SHOWN_CHARS_MAX ? 0 : Math.max(0, place - SHOWN_CHARS_MAX / 3);
  return (start ? '…' : '') + visible(line.slice(start, start + SHOWN_CHARS_MAX)) + (start + SHOWN_CHARS_MAX < line.length ? '…' : '');
}
