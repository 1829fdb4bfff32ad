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
const none = next => note(next ? 'No changes in this part of the history.' : 'No changes in the history.');

export async function changesView(place) {
  const {changes, next, end} = await listChanges(rangeOf(place.prefix), place.before, 100);
  const columns = [['Key'], ['Action'], ['User'], ['API', 'dim'], ['Size', 'number'], ['Revision', 'number'], ['Time', 'number']];
  const rows = changes.map(change => [keyLink(fromBase64(change.key)), action(change), change.user, change.api,
    change.kv && size(change.value_size), change.revision, when(change)]);
  return card('changes', crumbs('changes', place.prefix), dim('Newest first'),
    rows.length ? table(columns, rows) : none(next), pager(place, 'before', next, end));
}

export async function latestChanges({prefix}) {
  const {changes, next} = await listChanges(rangeOf(prefix), '', 12);
  const rows = changes.map(change => [keyLink(fromBase64(change.key)), action(change), change.user, when(change)]);
  return card('changes', 'Latest changes', h('a', {href: address({view: 'changes', prefix})}, 'All changes'),
    rows.length ? table([['Key'], ['Action'], ['User'], ['Time', 'number']], rows) : none(next));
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
  const isCut = values.some(value => value.length > COMPARED_BYTES_MAX);
  const start = isCut ? comparedFrom(values) : 0;
  const parts = values.map(value => value.slice(start, start + COMPARED_BYTES_MAX));
  const texts = parts.map(part => toText(part, isCut));
  const lines = difference(...texts.includes(null) ? parts.map(part => hexLines(part, start)) : textLines(texts));
  const isShortened = isCut || lines.length > DIFF_LINES_MAX || lines.some(([, line]) => line.length > DIFF_LINE_CHARS_MAX);
  return {
    lines: lines.slice(0, DIFF_LINES_MAX).map(([sign, line]) => [sign, line.slice(0, DIFF_LINE_CHARS_MAX)]),
    remark: isShortened && `This is only a part of the difference, from byte ${start} on.`};
}, 100);

/** Returns an offset shortly before the first byte that differs, if possible not inside a character. */
function comparedFrom([before, after]) {
  let at = 0;
  while (before.charCodeAt(at) === after.charCodeAt(at)) at++;
  at = Math.max(0, at - 64);
  for (let steps = 0; steps < 3 && at > 0 && (before.charCodeAt(at) & 0xc0) === 0x80; steps++) at--;
  return at;
}

/** JSON is indented, unless the values differ only in their spacing. */
function textLines(texts) {
  const pretty = texts.map(indented);
  return (pretty[0] === pretty[1] ? texts : pretty).map(text => text ? text.split('\n') : []);
}

const diffBlock = ({lines, remark}) => [
  lines.length > 0 && h('pre', {class: 'diff'}, lines.map(([sign, line]) => h({'+': 'ins', '-': 'del'}[sign] ?? 'span', {}, `${sign} ${line}`))),
  remark && note(remark)];
