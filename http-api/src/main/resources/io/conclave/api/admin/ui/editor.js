// The dialog of --ui edit, which creates, changes, deletes or restores one key. The page's refresh does not touch it.

import {keyAddress} from './address.js';
import {session} from './api.js';
import {fromText, fromTyped, printable} from './bytes.js';
import {compare, compareSizes} from './compare.js';
import {differenceBlock} from './difference.js';
import {$, h, keyText, note, update} from './dom.js';
import {beginDraft, draftText, textOf} from './draft.js';
import {showNotice} from './notice.js';
import {ignoreRepeats} from './repeats.js';
import {load, refusalOf, removalOf, save} from './save.js';
import {isHidden} from './secrets.js';
import {NOT_EDITABLE, conflictOf, obstacleOf, warningsOf} from './warnings.js';

const MISSING = {bytes: null, revision: '0'};
const NAME_PAUSE_MS = 300;
const WAITING_MS = 500;

/**
 * The open dialog. `base` is the key as the user first saw it, and `stored` is the key as last loaded. They differ after a
 * conflict. `bytes` is the value to restore, null to delete the key, and undefined while the user types one. `wanted` is
 * what a save would store, and `opening` is what it was at first. `refusal` says why the member would refuse the save.
 * `compared` is the `stored` whose difference is on the screen.
 */
let edit;
let nameTimer;
let latestClick;

/** `prepare` loads the first state of the dialog. */
const opener = (id, label, key, prepare) => session.edit && h('button', {id, 'data-key': key, onclick: event => open(event, prepare)}, label);

export const createButton = prefix => opener('create', 'New key', '', () => ({title: 'New key', verb: 'Create', stored: MISSING, prefix}));

export const changeButton = key => opener('change', 'Edit', key, async () => {
  const stored = await load(key);
  if (textOf(stored.bytes) === undefined) throw new Error(NOT_EDITABLE);
  return {title: 'Edit', verb: 'Save', key, stored};
});

export const deleteButton = key => opener('delete', 'Delete', key, async () =>
  ({title: 'Delete', verb: 'Delete', key, stored: await load(key), bytes: null}));

/** Offers a former value of a key. `loadOld` returns its bytes, and whether the key had a lease or a TTL then. */
export const restoreButton = (id, label, key, loadOld) => opener(id, label, key, async () => {
  const [stored, old] = await Promise.all([load(key), loadOld()]);
  return {title: 'Restore', verb: 'Restore', key, stored, ...old};
});

/** A slow member must not bring up the dialog after the user has clicked another button, or has left the key. */
async function open(click, prepare) {
  const [fragment, home] = [location.hash, click.target.closest('.card')];
  latestClick = click;
  // The focus returns here when the dialog closes. Not every browser focuses a button that is clicked.
  click.target.focus();
  const isWanted = () => click === latestClick && fragment === location.hash && !$('editor').open;
  const waiting = setTimeout(() => isWanted() && showNotice('Waiting for the member …'), WAITING_MS);
  try {
    const opened = await prepare();
    const refusal = await refusalOf(opened.key || opened.prefix || '/', opened.stored, opened.bytes === null);
    if (isWanted()) await show({...opened, refusal, home}, isWanted);
  } catch (failure) {
    if (isWanted()) showNotice(failure);
  } finally {
    clearTimeout(waiting);
  }
}

async function show(opened, isWanted) {
  const {key, prefix = '', stored, bytes, refusal} = opened;
  const isTyped = bytes === undefined;
  $('new-key').value = printable(prefix);
  $('new-key').parentNode.hidden = Boolean(key);
  $('text').hidden = !isTyped;
  $('by-line').checked = false;
  $('by-line').parentNode.hidden = true;
  beginDraft(isTyped ? textOf(stored.bytes) ?? '' : '');
  const wanted = isTyped ? fromText(draftText()) : bytes;
  const current = edit = {wasExpiring: stored.isExpiring, ...opened, base: stored, wanted, opening: wanted};
  await showDifferences();
  if (current !== edit) return;
  if (!isWanted()) return forget();
  showNotice();
  render();
  // The page behind the dialog takes no input, and a login may end during an edit.
  $('editor-title').after($('login'));
  $('editor').showModal();
  ignoreRepeats();
  $(!key ? 'new-key' : isTyped && !refusal ? 'text' : 'cancel').focus();
  if (!key) nameChanged();
  $('new-key').selectionStart = $('new-key').value.length;
  $('text').setSelectionRange(0, 0);
  $('text').scrollTop = 0;
}

const keyOf = () => edit.key ?? fromTyped($('new-key').value);
const overwriteLabel = ({key, verb, stored}) => key || stored.bytes === null ? `${verb} anyway` : 'Overwrite';

function render() {
  const obstacle = obstacleOf(edit, keyOf());
  const warnings = obstacle ? [] : warningsOf(edit, keyOf(), edit.wanted);
  update($('editor-title'), edit.title, edit.key && [' ', h('span', {class: 'mono'}, keyText(edit.key))]);
  update($('warnings'), [obstacle, ...warnings, edit.problem].filter(Boolean).map(text => h('p', {class: 'warning'}, text)),
    edit.discardHint && h('p', {class: 'warning'}, `Your text is not saved. ${edit.discardHint} `,
      h('button', {id: 'discard', onclick: () => $('editor').close()}, 'Discard')));
  const cannotSave = Boolean(edit.stored.bytes === edit.wanted || obstacle || !keyOf() || edit.isSaving);
  update($('save'), edit.isSaving ? 'Waiting …' : [edit.verb, !edit.hasConflict && warnings.length > 0 && ' anyway']);
  $('save').className = edit.bytes === null ? 'danger' : 'primary';
  // After a conflict, the first button and the shortcut do nothing. Overwriting has a button of its own, in another place.
  $('save').ariaDisabled = cannotSave || Boolean(edit.hasConflict);
  update($('overwrite'), overwriteLabel(edit));
  $('overwrite').ariaDisabled = cannotSave || edit.compared !== edit.stored;
  $('overwrite').hidden = !edit.hasConflict;
  $('shortcuts').hidden = Boolean(edit.hasConflict);
  $('new-key').readOnly = Boolean(edit.isSaving);
  $('text').readOnly = $('options').disabled = Boolean(edit.isSaving || edit.refusal);
}

/** One comparison runs at a time. If the user types meanwhile, another one follows. */
function showDifferences() {
  const current = edit;
  current.isStale = $('difference').ariaBusy = true;
  return current.comparing ??= (async () => {
    while (current.isStale && current === edit) {
      current.isStale = false;
      const {stored} = current;
      const [theirs, mine] = await Promise.all([conflictPart(current), differencePart(current)]);
      if (current !== edit) return;
      update($('conflict'), theirs);
      update($('difference'), mine);
      if (current.compared !== stored && current.hasConflict) ignoreRepeats();
      current.compared = stored;
      render();
    }
    current.comparing = null;
    $('difference').ariaBusy = false;
  })();
}

/** Shows what the other client has changed. */
async function conflictPart(current) {
  const {base, stored, hasConflict} = current;
  if (!hasConflict) return null;
  const isSecret = isHidden(keyOf());
  const text = !isSecret && textOf(stored.bytes);
  return [h('p', {class: 'warning'}, conflictOf(current)),
    stored.bytes !== null && [
      h('h3', {}, base.bytes === null ? 'The stored value' : `What the other client changed since revision ${base.revision}`),
      await comparison(base.bytes, stored.bytes, isSecret)],
    text && h('details', {}, h('summary', {}, 'The whole stored value'), h('pre', {tabindex: 0}, text))];
}

/** Shows what a save would change. */
async function differencePart(current) {
  const {key, stored, wanted, hasConflict} = current;
  const title = stored.bytes === null ? key ? 'The key does not exist' : 'The new value'
    : hasConflict ? `What "${overwriteLabel(current)}" changes in revision ${stored.revision}` : `Difference from revision ${stored.revision}`;
  return [h('h3', {}, title), await comparison(stored.bytes, wanted, isHidden(keyOf()) && stored.bytes !== null)];
}

async function comparison(before, after, isSecret) {
  if (before === after) return note('Nothing differs.');
  const {lines, hasFields} = isSecret ? {lines: compareSizes(before, after)} : await compare(before, after, $('by-line').checked);
  if (hasFields) $('by-line').parentNode.hidden = false;
  return differenceBlock(lines, !edit?.showsAll && (() => {
    edit.showsAll = true;
    showDifferences();
  }));
}

async function submit(control) {
  if (control.ariaDisabled === 'true') return;
  const [key, {stored, wanted}] = [keyOf(), edit];
  const current = Object.assign(edit, {isSaving: true, problem: '', discardHint: ''});
  render();
  try {
    // An earlier attempt may have succeeded without a response.
    const now = await save(key, stored, wanted) ? {bytes: wanted} : await load(key);
    if (now.bytes === wanted) return finish(key, wanted);
    const removal = now.bytes === null ? await removalOf(key, stored) : undefined;
    current.wasExpiring ||= stored.isExpiring || Boolean(removal?.prev_has_ttl || removal?.prev_kv?.lease);
    Object.assign(current, {stored: now, removal, hasConflict: true});
    if (current !== edit) return;
    await showDifferences();
    // The focus leaves the buttons, so that no further Enter confirms what has just appeared.
    if (document.activeElement.matches('button')) $('conflict').focus({preventScroll: true});
    $('conflict').scrollIntoView({block: 'nearest'});
  } catch (failure) {
    current.problem = failure.message;
  } finally {
    current.isSaving = false;
    if (current === edit) render();
  }
}

function finish(key, bytes) {
  if (edit && !edit.key) history.pushState(null, '', keyAddress(key));
  $('editor').close();
  ignoreRepeats();
  dispatchEvent(new Event('hashchange'));
  showNotice(bytes === null ? `Deleted ${keyText(key)}. Its history can restore it.` : `Saved ${keyText(key)}.`);
}

/** The permission for a new key depends on its name, and a key of that name may exist. */
function nameChanged() {
  const [current, key] = [edit, keyOf()];
  Object.assign(edit, {stored: MISSING, hasConflict: false, wasExpiring: false, refusal: ''});
  clearTimeout(nameTimer);
  nameTimer = setTimeout(async () => {
    const [refusal, stored] = await Promise.all([refusalOf(key || '/', MISSING, false), key ? load(key).catch(() => MISSING) : MISSING]);
    if (current !== edit || key !== keyOf() || edit.isSaving || edit.hasConflict) return;
    Object.assign(edit, {refusal, stored, hasConflict: stored.bytes !== null});
    render();
    showDifferences();
  }, NAME_PAUSE_MS);
}

/** Continues an open dialog with the permissions of the new user, or shows why the login has failed. */
export async function loginChanged(problem) {
  if (!$('editor').open) return;
  const current = edit;
  const refusal = await refusalOf(keyOf() || '/', edit.stored, edit.bytes === null);
  if (current !== edit) return;
  Object.assign(edit, {refusal, problem});
  render();
  if (!problem) $($('text').hidden ? 'cancel' : 'text').focus();
}

/** The dialog may hold a Secret, which the next user must not find there. */
function forget() {
  edit = undefined;
  beginDraft('');
  $('text').readOnly = false;
  ['conflict', 'difference'].forEach(id => update($(id)));
}

const hasTyped = () => $('editor').open && edit.wanted !== edit.opening;

/** Closes the dialog, or asks first if that would discard typed text. */
function cancel(hint = 'Close the dialog without it?') {
  if (edit.isSaving) return;
  if (!hasTyped()) return $('editor').close();
  edit.discardHint = hint;
  render();
}

$('editor').addEventListener('input', ({target}) => {
  if (target.form === $('login')) return;
  if (target.id === 'new-key') nameChanged();
  if (edit.bytes === undefined) edit.wanted = fromText(draftText());
  Object.assign(edit, {problem: '', discardHint: ''});
  render();
  showDifferences();
});
// If the focus is lost, the dialog itself gets no key press, and the browser would close it at the first Esc.
addEventListener('keydown', event => {
  if (!$('editor').open || event.isComposing) return;
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    if (!event.repeat) submit($('save'));
  } else if (event.key === 'Enter' && event.target.id === 'new-key') {
    event.preventDefault();
    $('text').focus();
  } else if (event.key === 'Escape') {
    event.preventDefault();
    if (event.repeat) return;
    if (edit.discardHint) $('editor').close();
    else cancel('Press Esc again to discard it.');
  }
});
for (const control of [$('save'), $('overwrite')]) control.addEventListener('click', () => submit(control));
$('cancel').addEventListener('click', () => {
  cancel();
  if ($('editor').open) ignoreRepeats();
});
// The Back gesture of a phone closes a dialog too.
$('editor').addEventListener('cancel', event => {
  event.preventDefault();
  cancel();
});
$('editor').addEventListener('close', () => {
  if ($('editor').open) return;
  $('who').before($('login'));
  // The button that opened the dialog may be gone.
  if (!$('view').contains(document.activeElement)) (edit?.home.isConnected ? edit.home : $('view')).focus({preventScroll: true});
  forget();
});
addEventListener('beforeunload', event => hasTyped() && event.preventDefault());
