// Lists single changes, and shows those of one key with their differences.

import {read, remembering} from './api.js';
import {visible} from './bytes.js';
import {button, card, dim, h, note, pager, tag} from './dom.js';
import {restoreButton} from './editor.js';
import {size, time} from './format.js';
import {isHidden, revealButton} from './secrets.js';
import {namespaceCommands, undoCommand, undoLink, undoPanel, withoutUndo} from './undo.js';

/** The member ends a response when it has searched long enough. A view asks this often for more. */
export const REQUESTS_MAX = 5;
const AUTOMATIC_DIFF_BYTES_MAX = 64 << 10;
const TONES = {put: 'healthy', delete: 'down', expire: 'risk', revoke: 'risk'};

/** Returns changes, newest first. A cursor is a revision and the number of its changes to skip. */
export async function listChanges(range, cursor, limit) {
  const changes = [];
  let next = cursor;
  let page;
  for (let requests = 0; requests < REQUESTS_MAX && changes.length < limit && (next || !page); requests++) {
    const [max_revision, skip] = next ? next.split('.') : [];
    page = await read('history/changes', {...range, max_revision, skip, limit: limit - changes.length, newest_first: true, serializable: true});
    changes.push(...page.changes ?? []);
    next = page.more && `${page.next_revision}.${page.next_skip ?? 0}`;
  }
  return {changes, next, end: endOfHistory(page, next)};
}

export const endOfHistory = (page, next) => !next && Number(page.first_revision) > 2
  ? `The history begins at revision ${page.first_revision}. Older changes need an archive or a backup.` : '';
export const action = change => tag(change.action, TONES[change.action]);
export const when = change => change.time ? time(change.time) : '';
export const none = next => note(next ? 'No changes were found in this part of the history.' : 'No changes were found.');

export async function keyHistory(place) {
  const {changes, next, end} = await listChanges({key: btoa(place.key)}, place.before || place.last, 10);
  const items = await Promise.all(changes.map(change => changeItem(place, change, changes[0].revision)));
  return card('history', 'History', items.length > 0 && revealButton(place.key), items.length ? items : none(next), pager(withoutUndo(place), 'before', next, end));
}

async function changeItem(place, change, newest) {
  const {key, revision} = change;
  const sizes = [change.prev_kv && size(change.prev_value_size), change.kv && size(change.value_size)].filter(Boolean);
  const isSmall = Number(change.value_size ?? 0) + Number(change.prev_value_size ?? 0) <= AUTOMATIC_DIFF_BYTES_MAX;
  const body = !isHidden(place.key) && (isSmall || place.diff === revision
    ? await difference(`${revision} ${key}`, {key, revision}).then(diffBlock, failure => note(failure.message))
    : h('p', {}, dim('The values are large.'), button('Show the difference', {...place, diff: revision})));
  return h('div', {class: 'change'},
    h('p', {}, action(change), h('b', {}, `Revision ${revision}`), change.user && h('span', {}, `by ${visible(change.user)}`),
      dim([change.api, sizes.join(' → ')].filter(Boolean).join(' · ')), h('span', {}, dim(when(change)), restore(place, change, newest), undoLink(place, revision, newest))),
    place.undo === revision
      && undoPanel(namespaceCommands([change]),
        undoCommand(`Put this key back as it was before revision ${revision}:`, [`--to=${BigInt(revision) - 1n}`], place.key)),
    body);
}

/** Offers the value that a change wrote, or the one that it removed. */
function restore(place, change, newest) {
  const isCurrent = change.revision === newest && !place.before && !place.last;
  if (isHidden(place.key) || (change.kv ? isCurrent : !change.prev_kv)) return null;
  return change.kv
    ? restoreButton(place.key, change.revision, change.has_ttl)
    : restoreButton(place.key, String(BigInt(change.revision) - 1n), change.prev_has_ttl, '-removed');
}

const difference = remembering(request => read('browse/diff', request), 100);

/** The position of a change is left out if it is the start of the value. */
const diffBlock = ({lines = []}) => h('pre', {class: 'diff'}, lines.filter(line => !/^@@ -[01],\S+ \S+ @@$/.test(line)).map(line => {
  const element = {'+': 'ins', '-': 'del', ' ': 'span'}[line[0]];
  return element ? h(element, {}, `${line[0]} ${visible(line.slice(1))}`) : dim(visible(line));
}));
