// Lists single changes, and shows those of one key with their differences.

import {read, remembering} from './api.js';
import {fromBase64, visible} from './bytes.js';
import {differenceBlock} from './difference.js';
import {button, card, dim, h, note, pager, tag} from './dom.js';
import {restoreButton} from './editor.js';
import {size, time} from './format.js';
import {isHidden, revealButton} from './secrets.js';
import {namespaceCommands, undoCommand, undoLink, undoPanel, withoutUndo} from './undo.js';

/** The member ends a response when it has searched long enough. A view asks this often for more. */
export const REQUESTS_MAX = 5;
const PAGE_CHANGES = 10;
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
  const {changes, next, end} = await listChanges({key: btoa(place.key)}, place.before || place.last, PAGE_CHANGES);
  const items = await Promise.all(changes.map(change => changeItem(place, change, changes)));
  return card('history', 'History', items.length > 0 && revealButton(place.key), items.length ? h('div', {}, items) : none(next),
    pager(withoutUndo(place), 'before', next, end));
}

async function changeItem(place, change, listed) {
  const {key, revision} = change;
  const sizes = [change.prev_kv && size(change.prev_value_size), change.kv && size(change.value_size)].filter(Boolean);
  const isSmall = Number(change.value_size ?? 0) + Number(change.prev_value_size ?? 0) <= AUTOMATIC_DIFF_BYTES_MAX;
  const body = !isHidden(place.key) && (isSmall || place.diff === revision
    ? await difference(change).then(({lines = []}) => differenceBlock(lines), failure => note(failure.message))
    : h('p', {}, dim('The values are large.'), button('Show the difference', {...place, diff: revision})));
  return h('div', {class: 'change', 'data-key': `${revision} ${key}`},
    h('p', {}, action(change), h('b', {}, `Revision ${revision}`), change.user && h('span', {}, `by ${visible(change.user)}`),
      dim([change.api, sizes.join(' → ')].filter(Boolean).join(' · ')), h('span', {}, dim(when(change)), restoreButtons(place, change, listed), undoLink(place, revision, listed[0].revision))),
    place.undo === revision
      && undoPanel(namespaceCommands([change]),
        undoCommand(`Put this key back as it was before revision ${revision}:`, [`--to=${BigInt(revision) - 1n}`], place.key)),
    body);
}

/** Offers the value that a change wrote, and the one before it unless another listed change offers that. */
function restoreButtons(place, change, listed) {
  if (isHidden(place.key)) return null;
  const {kv, prev_kv, revision} = change;
  const isCurrent = change === listed[0] && !place.before && !place.last;
  const offer = (id, label, side, hadTtl) => restoreButton(id, label, place.key, async () =>
    ({bytes: await valueOf(change, side), wasExpiring: Boolean(hadTtl || change[side].lease)}));
  const previous = `restore-${BigInt(revision) - 1n}`;
  return [
    kv && !isCurrent && offer(`restore-${revision}`, 'Restore', 'kv', change.has_ttl),
    prev_kv && !kv && offer(`${previous}-removed`, 'Restore', 'prev_kv', change.prev_has_ttl),
    prev_kv && kv && !listed.some(other => isSameState(other.kv, prev_kv))
      && offer(`${previous}-replaced`, 'Restore previous', 'prev_kv', change.prev_has_ttl)];
}

/** A transaction can change a key more than once, so the revision alone does not tell. */
const isSameState = (one, other) => one?.mod_revision === other.mod_revision && one.version === other.version;

/** Reads the side kv or prev_kv of a change. A range could not read the value before the history's first revision. */
async function valueOf(change, side) {
  const {key, revision} = change;
  const {changes} = await listChanges({key, min_revision: revision, values: true}, revision, PAGE_CHANGES);
  const found = changes.find(other => isSameState(other[side], change[side]));
  if (!found) throw new Error(`The history no longer has revision ${revision}.`);
  return fromBase64(found[side].value);
}

const loadDifference = ({key, revision}) => read('browse/diff', {key, revision});
const rememberedDifference = remembering(loadDifference, 100);

/** A store that replaces this one may have the same revision, so only its time identifies a change. */
const difference = change => change.time ? rememberedDifference(JSON.stringify(change), change) : loadDifference(change);
