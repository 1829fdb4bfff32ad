// The view "Changes": the revisions below a prefix, their filters, and the keys of one revision.

import {address} from './address.js';
import {read, session} from './api.js';
import {fromBase64, fromText, rangeOf, toText, visible} from './bytes.js';
import {$, button, card, crumbs, dim, h, isPointedAt, keyLink, pager, prefixNote, table} from './dom.js';
import {count, counted, size} from './format.js';
import {REQUESTS_MAX, action, endOfHistory, listChanges, none, when} from './history.js';
import {namespaceCommands, undoCommand, undoLink, undoPanel, withoutUndo} from './undo.js';

const TIMES = ['since', 'until'];

let shown = {id: ''};

/** Returns the filters of the form. The address has times in UTC, so a link means the same in every time zone. */
export const typedFilters = () => ({by: fromText($('by').value), action: $('action').value,
  ...Object.fromEntries(TIMES.map(name => [name, new Date($(name).value).toJSON()]))});

export function showFilters(place) {
  $('by').value = toText(place.by ?? '');
  $('action').value = place.action ?? '';
  for (const name of TIMES) {
    const date = new Date(place[name]);
    $(name).value = new Date(date - date.getTimezoneOffset() * 60_000).toJSON()?.slice(0, 19) ?? '';
  }
}

async function listRevisions(place, limit) {
  const [since, until] = TIMES.map(name => place[name] ? Date.parse(place[name]) : undefined);
  const user = toText(place.by ?? '');
  if (user === null || [since, until].some(Number.isNaN)) throw new Error('The address has an invalid filter. Clear the filters.');
  if (since > until) throw new Error('"Since" is later than "Until". Change one of them.');
  // Times are shown in whole seconds, so "until" includes all of its second.
  const request = {prefix: btoa(place.prefix), user, action: place.action, since, until: until === undefined ? until : until + 999};
  const revisions = [];
  let next = place.before || place.last;
  let page, last;
  for (let requests = 0; requests < REQUESTS_MAX && revisions.length < limit && (next || !page); requests++) {
    page = await read('browse/revisions', {...request, from: next, limit: limit - revisions.length});
    revisions.push(...page.revisions ?? []);
    next = page.next;
    last ??= page.last_revision;
  }
  if (!place.before) last = revisions[0]?.revision;
  else if (Number(place.last) < Number(last)) last = place.last;
  return {revisions, next, last, end: endOfHistory(page, next)};
}

export async function changesView(place) {
  if (place.revision) return revisionView(place);
  if (TIMES.some(name => $(name).validity.badInput)) throw new Error('Complete the date and the time, or clear the filters.');
  const id = address({...place, user: session.user});
  const fresh = await listRevisions(place, 50);
  const isHeld = isPointedAt('revisions') && shown.id === id;
  if (!isHeld) shown = {id, ...fresh};
  const {revisions, next, last, end} = shown;
  const state = place.last ? h('a', {href: address(withoutUndo(place))}, 'Paused: resume') : dim(isHeld ? 'Paused below the mouse' : 'Newest first');
  return card('changes', crumbs('changes', place.prefix), state,
    prefixNote(place.prefix, !revisions.length),
    revisions.length ? h('div', {id: 'revisions'}, revisions.map(revision => revisionRow(place, revision, last))) : none(next),
    pager(withoutUndo(place), 'before', next, end));
}

export async function latestChanges({prefix}) {
  const place = {view: 'changes', prefix};
  const {revisions, next} = await listRevisions(place, 12);
  const rows = revisions.map(each => [changedKeys(place, each), visible(each.user ?? ''), when(each)]);
  return card('changes', ['Latest changes', prefix && dim(' with this prefix')], h('a', {href: address(place)}, 'All changes, and undo'),
    rows.length ? table([['Change'], [revisions.some(each => each.user) ? 'User' : ''], ['Time', 'number']], rows, revisions.map(each => each.revision))
      : none(next));
}

const changedKeys = ({prefix}, {revision, actions}) => actions.map(group => h('div', {class: 'group'}, action(group),
  h('div', {}, Number(group.key_count) > 1 && h('b', {}, counted(group.key_count, 'key')),
    group.keys.map(key => keyLink(fromBase64(key))),
    Number(group.key_count) > group.keys.length
      && h('a', {class: 'more', href: address({view: 'changes', prefix, revision})}, `and ${count(group.key_count - group.keys.length)} more`))));

function revisionRow(place, summary, last) {
  const {revision, user, api} = summary;
  return h('div', {class: 'change', 'data-key': revision},
    h('div', {class: 'revision'},
      h('a', {href: address({view: 'changes', prefix: place.prefix, revision})}, h('b', {}, `Revision ${revision}`)),
      h('div', {}, changedKeys(place, summary)),
      h('span', {}, user && `by ${visible(user)} `, dim(api)),
      h('span', {class: 'number'}, dim(when(summary)), undoLink(place, revision, last))),
    place.undo === revision && undoPanel(
      namespaceCommands(summary.actions.flatMap(({action, keys}) => keys.map(key => ({action, key})))),
      command(place, `Undo these changes of revision ${revision}:`, revision),
      last !== revision && command(place, `Undo them and all later changes of this list, up to revision ${last}:`, `${revision}..${last}`)));
}

/** The command has the prefix and the filters of the list, so it selects what the list shows. */
const command = ({prefix, by, action}, title, revisions) =>
  undoCommand(title, [`--revision=${revisions}`, by && `--by=${by}`, action && `--action=${action}`, prefix && '--prefix'], prefix);

async function revisionView(place) {
  const {prefix, revision} = place;
  const {changes, next} = await listChanges({...rangeOf(prefix), min_revision: revision}, place.before || revision, 100);
  const rows = changes.map(change => [keyLink(fromBase64(change.key)), action(change),
    change.prev_kv && size(change.prev_value_size), change.kv && size(change.value_size)]);
  const [first] = changes;
  return card('changes', [`Revision ${revision} `, first && dim([first.user && `by ${visible(first.user)}`, when(first)].filter(Boolean).join(' · '))],
    button('All revisions', {view: 'changes', prefix}),
    prefixNote(prefix, !first),
    first ? [undoPanel(namespaceCommands(changes), command({prefix}, 'Undo these changes:', first.revision)),
      table([['Key'], ['Action'], ['Size before', 'number'], ['Size after', 'number']], rows)] : none(next),
    pager(place, 'before', next));
}
