// Shows changes: those of one key with their differences, and those below a prefix as a table.

import {address} from './address.js';
import {read, remembering} from './api.js';
import {fromBase64, hexLines, rangeOf, toText} from './bytes.js';
import {difference} from './diff.js';
import {button, card, crumbs, dim, h, keyLink, note, pager, table, tag} from './dom.js';
import {indented, size, time} from './format.js';

/** The member ends a response when it has searched long enough. A view asks this often for more. */
const REQUESTS_MAX = 5;
const AUTOMATIC_DIFF_BYTES_MAX = 64 << 10;
const COMPARED_BYTES_MAX = 256 << 10;
const MARGIN_BYTES = 64;
const DIFF_LINES_MAX = 400;
const DIFF_LINE_CHARS_MAX = 2000;
const TONES = {put: 'healthy', delete: 'down', expire: 'risk', revoke: 'risk'};

/** Returns changes, newest first. A cursor is a revision and the number of its changes to skip. */
async function listChanges(range, cursor, limit) {
  const changes = [];
  let next = cursor;
  let page;
  for (let requests = 0; requests < REQUESTS_MAX && changes.length < limit && (next || !page); requests++) {
    const [max_revision, skip] = next ? next.split('.') : [];
    page = await read('history/changes', {...range, max_revision, skip, limit: limit - changes.length, newest_first: true, serializable: true});
    changes.push(...page.changes ?? []);
    next = page.more && `${page.next_revision}.${page.next_skip ?? 0}`;
  }
  const first = Number(page.first_revision ?? 0);
  return {changes, next, end: !next && first > 2 ? `The history begins at revision ${first}.` : ''};
}

const action = change => tag(change.action, TONES[change.action]);
const when = change => change.time ? time(change.time) : '';
const userColumn = changes => [changes.some(change => change.user) ? 'User' : ''];
const none = next => note(next ? 'No changes in this part of the history.' : 'No changes in the history.');

export async function changesView(place) {
  const {changes, next, end} = await listChanges(rangeOf(place.prefix), place.before, 100);
  const columns = [['Key'], ['Action'], userColumn(changes), ['API', 'dim'], ['Size', 'number'], ['Revision', 'number'], ['Time', 'number']];
  const rows = changes.map(change => [keyLink(fromBase64(change.key)), action(change), change.user, change.api,
    change.kv && size(change.value_size), change.revision, when(change)]);
  return card('changes', crumbs('changes', place.prefix), dim('Newest first'),
    rows.length ? table(columns, rows) : none(next), pager(place, 'before', next, end));
}

export async function latestChanges({prefix}) {
  const {changes, next} = await listChanges(rangeOf(prefix), '', 12);
  const rows = changes.map(change => [keyLink(fromBase64(change.key)), action(change), change.user, when(change)]);
  return card('changes', 'Latest changes', h('a', {href: address({view: 'changes', prefix})}, 'All changes'),
    rows.length ? table([['Key'], ['Action'], userColumn(changes), ['Time', 'number']], rows) : none(next));
}

export async function keyHistory(place) {
  const {changes, next, end} = await listChanges({key: btoa(place.key)}, place.before, 10);
  const items = await Promise.all(changes.map(change => changeItem(place, change)));
  return card('history', 'History', null, items.length ? items : none(next), pager(place, 'before', next, end));
}

async function changeItem(place, change) {
  const sizes = [change.prev_kv && size(change.prev_value_size), change.kv && size(change.value_size)].filter(Boolean);
  const isSmall = Number(change.value_size ?? 0) + Number(change.prev_value_size ?? 0) <= AUTOMATIC_DIFF_BYTES_MAX;
  const body = isSmall || place.diff === change.revision
    ? diffBlock(await comparison(`${change.revision} ${change.key}`, change))
    : h('p', {}, dim('The values are large.'), button('Show the difference', {...place, diff: change.revision}));
  return h('div', {class: 'change'},
    h('p', {}, action(change), h('b', {}, `Revision ${change.revision}`), change.user && h('span', {}, `by ${change.user}`),
      dim([change.api, sizes.join(' → ')].filter(Boolean).join(' · ')), dim(when(change))),
    body);
}

/** Loads both values of a change, and returns the lines of their difference and a remark. */
const comparison = remembering(async ({key, revision}) => {
  const {changes = []} = await read('history/changes', {key, min_revision: revision, max_revision: revision, values: true, serializable: true});
  const values = [changes[0]?.prev_kv, changes[0]?.kv].map(kv => fromBase64(kv?.value));
  if (values[0] === values[1]) return {lines: [], remark: values[0] && 'The value did not change.'};
  const whole = values.every(value => value.length <= COMPARED_BYTES_MAX) && compare(values, 0);
  const {start, parts} = whole && !whole.hasLongLine ? {start: 0} : differingParts(values);
  const {lines, isPartial} = parts ? compare(parts.map(part => part.slice(0, COMPARED_BYTES_MAX)), start) : whole;
  const remarks = [
    start > 0 && `The first ${size(start)} did not change.`,
    (isPartial || lines.length > DIFF_LINES_MAX || lines.some(isLong) || parts?.some(part => part.length > COMPARED_BYTES_MAX))
      && 'This is only the beginning of the difference.'];
  return {
    lines: lines.slice(0, DIFF_LINES_MAX).map(([sign, line]) => [sign, line.slice(0, DIFF_LINE_CHARS_MAX)]),
    remark: remarks.filter(Boolean).join(' ')};
}, 100);

const isLong = ([, line]) => line.length > DIFF_LINE_CHARS_MAX;

/** Compares two values as text if both are text, and otherwise as hex. */
function compare(values, offset) {
  const texts = values.map(value => toText(value, value.length === COMPARED_BYTES_MAX));
  const result = difference(...texts.includes(null) ? values.map(value => hexLines(value, offset)) : textLines(texts));
  return {...result, hasLongLine: result.lines.some(isLong)};
}

/** Removes the common beginning and end of two different values, except for a margin. No character is split. */
function differingParts([before, after]) {
  const shorter = Math.min(before.length, after.length);
  const isInsideCharacter = at => (before.charCodeAt(at) & 0xc0) === 0x80;
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < shorter - head && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++;
  [head, tail] = [head, tail].map(length => Math.max(0, length - MARGIN_BYTES));
  for (let steps = 0; steps < 3; steps++) {
    if (head > 0 && isInsideCharacter(head)) head--;
    if (isInsideCharacter(before.length - tail)) tail--;
  }
  return {start: head, parts: [before, after].map(value => value.slice(head, value.length - tail))};
}

/** JSON is indented, unless the values differ only in their spacing. */
function textLines(texts) {
  const pretty = texts.map(indented);
  return (pretty[0] === pretty[1] ? texts : pretty).map(text => text ? text.split('\n') : []);
}

const diffBlock = ({lines, remark}) => [
  lines.length > 0 && h('pre', {class: 'diff'}, lines.map(([sign, line]) => h({'+': 'ins', '-': 'del'}[sign] ?? 'span', {}, `${sign} ${line}`))),
  remark && note(remark)];
