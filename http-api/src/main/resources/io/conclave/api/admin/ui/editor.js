// The dialog of --ui edit, which creates, changes, deletes or restores one key. The page's refresh does not touch it.

import {keyAddress} from './address.js';
import {session} from './api.js';
import {fromText, fromTyped, printable, toText} from './bytes.js';
import {$, h, keyText, note, update} from './dom.js';
import {size} from './format.js';
import {differenceOf, withLineEndsOf} from './lines.js';
import {load, save} from './save.js';
import {isHidden} from './secrets.js';

const MISSING = {bytes: null, revision: '0'};
const STORED_CHARS_SHOWN = 20_000;
const NO_TEXT = /[\0-\6\x0e-\x1a]|^k8s:enc:/;
const NOT_EDITABLE = 'The stored value is not text, or is an object of Kubernetes, so it cannot be edited here.';

/**
 * The open dialog. `stored` is the key as last loaded. `bytes` is the value to restore, null to delete the key, and
 * undefined while the user types one. `opening` is the text with which the user began.
 */
let edit;

function jsonOf(text) {
  try {
    return {value: JSON.parse(text)};
  } catch (malformed) {
    return {problem: malformed.message};
  }
}

/** Returns null for a missing key, and undefined for a value that cannot be edited as text. */
function textOf(bytes) {
  if (bytes === null) return null;
  const text = NO_TEXT.test(bytes) ? null : toText(bytes);
  const {value} = jsonOf(text);
  return text === null || value?.apiVersion && value.kind && value.metadata ? undefined : text;
}

const opener = (id, label, open) => session.edit && h('button', {id, onclick: () => open().catch(failure => update($('notice'), failure.message))}, label);

export const createButton = prefix => opener('create', 'New key', async () => show({title: 'New key', verb: 'Create', stored: MISSING, prefix}));

export const changeButton = key => opener('change', 'Edit', async () => {
  const stored = await load(key);
  if (textOf(stored.bytes) === undefined) throw new Error(NOT_EDITABLE);
  show({title: 'Edit', verb: 'Save', key, stored});
});

export const deleteButton = key => opener('delete', 'Delete', async () =>
  show({title: 'Delete', verb: 'Delete', key, stored: await load(key), bytes: null}));

/** Offers the value that a key had at a revision. */
export const restoreButton = (key, revision, hadTtl, suffix = '') => opener(`restore-${revision}${suffix}`, 'Restore', async () => {
  const [stored, old] = await Promise.all([load(key), load(key, revision)]);
  if (old.bytes === null) throw new Error(`The key did not exist at revision ${revision}.`);
  show({title: 'Restore', verb: 'Restore', key, stored, bytes: old.bytes, wasExpiring: hadTtl || Boolean(old.lease)});
});

function show(opened) {
  update($('notice'));
  const isTyped = opened.bytes === undefined;
  $('new-key').value = printable(opened.prefix ?? '');
  $('new-key').parentNode.hidden = Boolean(opened.key);
  $('text').value = isTyped ? textOf(opened.stored.bytes) ?? '' : '';
  $('text').hidden = !isTyped;
  edit = {...opened, opening: $('text').value, original: isTyped ? textOf(opened.stored.bytes) ?? '' : ''};
  render();
  $('editor').showModal();
  $(!opened.key ? 'new-key' : isTyped ? 'text' : 'cancel').focus();
  $('new-key').selectionStart = $('new-key').value.length;
  $('text').setSelectionRange(0, 0);
  $('text').scrollTop = 0;
}

const keyOf = () => edit.key ?? fromTyped($('new-key').value);
const wantedText = () => edit.bytes === undefined ? withLineEndsOf(edit.original, $('text').value) : textOf(edit.bytes);
const wantedBytes = () => edit.bytes === undefined ? fromText(wantedText()) : edit.bytes;

function warnings(old, wanted) {
  const problem = typeof wanted === 'string' && /^\s*[{[]/.test(old ?? '') && !jsonOf(old).problem && jsonOf(wanted).problem;
  return [
    problem && `The value was JSON, and no longer is: ${problem}`,
    !edit.key && /^\s|\s$/.test($('new-key').value) && 'The name begins or ends with a space.',
    edit.stored.bytes === null && edit.bytes !== null && edit.wasExpiring && 'The key had a lease or a TTL, but will now be permanent.'].filter(Boolean);
}

function render() {
  const {stored, hasConflict} = edit;
  const [old, wanted] = [textOf(stored.bytes), wantedText()];
  const isSame = edit.bytes === undefined ? old === wanted : stored.bytes === edit.bytes;
  const isShown = old !== undefined && !(isHidden(keyOf()) && old !== null);
  const amount = bytes => bytes === null ? 'no key' : size(bytes.length);
  const isBlocked = edit.bytes === undefined && old === undefined;
  const found = isBlocked ? [NOT_EDITABLE] : warnings(old, wanted);
  update($('editor-title'), edit.title, edit.key && [' ', h('span', {class: 'mono'}, keyText(edit.key))]);
  update($('conflict'), hasConflict && [
    h('p', {class: 'warning'}, stored.bytes === null
      ? 'Nothing was saved, because another client has deleted this key.'
      : !edit.key ? `Nothing was saved, because this key exists. At revision ${stored.revision}, it holds:`
      : `Nothing was saved, because another client has written this key at revision ${stored.revision}. It now holds:`),
    stored.bytes !== null && (isShown ? h('pre', {tabindex: 0}, old.slice(0, STORED_CHARS_SHOWN)) : note(amount(stored.bytes)))]);
  update($('difference'),
    h('h3', {}, stored.bytes === null ? 'The key does not exist' : `Difference from revision ${stored.revision}`),
    isSame ? note('Nothing differs.')
      : isShown && wanted !== undefined ? differenceOf(old, wanted)
      : note(`${amount(stored.bytes)} → ${amount(wantedBytes())}. The values are not shown as text.`));
  update($('warnings'), [...found, edit.problem].filter(Boolean).map(text => h('p', {class: 'warning'}, text)));
  update($('save'), edit.verb, (hasConflict || found.length > 0) && ' anyway');
  $('save').className = edit.bytes === null ? 'danger' : 'primary';
  $('save').ariaDisabled = Boolean(isSame || isBlocked || !keyOf() || edit.isSaving);
}

async function submit() {
  if ($('save').ariaDisabled === 'true') return;
  const [current, key, bytes] = [edit, keyOf(), wantedBytes()];
  Object.assign(edit, {isSaving: true, problem: ''});
  $('text').readOnly = $('new-key').readOnly = true;
  render();
  try {
    // An earlier attempt may have succeeded without a response.
    const now = await save(key, current.stored, bytes) ? {bytes} : await load(key);
    if (now.bytes === bytes) return finish(key, bytes);
    Object.assign(current, {stored: now, hasConflict: true, wasExpiring: current.wasExpiring || Boolean(current.stored.lease)});
  } catch (failure) {
    current.problem = failure.message;
  } finally {
    current.isSaving = $('text').readOnly = $('new-key').readOnly = false;
  }
  render();
}

function finish(key, bytes) {
  $('editor').close();
  if (!edit.key) history.pushState(null, '', keyAddress(key));
  dispatchEvent(new Event('hashchange'));
  update($('notice'), bytes === null ? `Deleted ${keyText(key)}. Its history can restore it.` : `Saved ${keyText(key)}.`);
}

$('editor').addEventListener('input', ({target}) => {
  if (target.id === 'new-key') Object.assign(edit, {stored: MISSING, hasConflict: false});
  Object.assign(edit, {problem: '', mayDiscard: false});
  render();
});
$('editor').addEventListener('keydown', event => {
  if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    if (!event.repeat) submit();
  } else if (event.key === 'Enter' && event.target.id === 'new-key') {
    event.preventDefault();
    $('text').focus();
  } else if (event.key === 'Escape') {
    event.preventDefault();
    if (edit.isSaving) return;
    if (edit.mayDiscard || !hasTyped()) return $('editor').close();
    Object.assign(edit, {mayDiscard: true, problem: 'Press Esc again to discard your text.'});
    render();
  }
});
const hasTyped = () => $('editor').open && $('text').value !== edit.opening;
$('save').addEventListener('click', submit);
$('cancel').addEventListener('click', () => edit.isSaving || $('editor').close());
// The dialog may hold a Secret, which the next user must not find there.
$('editor').addEventListener('close', () => {
  if ($('editor').open) return;
  $('text').value = '';
  ['conflict', 'difference'].forEach(id => update($(id)));
});
addEventListener('beforeunload', event => hasTyped() && event.preventDefault());
