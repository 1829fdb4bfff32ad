// Offers commands of conclavectl that undo changes.

import {address} from './address.js';
import {ROOT, session} from './api.js';
import {fromBase64, fromText, hexByte, printable} from './bytes.js';
import {dim, h} from './dom.js';

/** Quotes a byte string. A shell that lacks $'…' reads another word there, but runs nothing of it. */
function shellWord(bytes) {
  if (/^[\w/-][\w/.,:=@+-]*$/.test(bytes)) return bytes;
  const text = printable(bytes);
  if (!text.includes('\\') && !/[^\S ]/.test(text)) return `'${text.replaceAll("'", "'\\''")}'`;
  return `$'${bytes.replace(/[^\w/.,:=@+ -]/g, byte => '\\x' + hexByte(byte))}'`;
}

/** Shows one command. The flags and the key are byte strings; empty ones are left out. */
export function undoCommand(title, flags, key) {
  const words = ['conclavectl', 'undo', `--endpoints=${fromText(ROOT)}`, session.token && `--user=${fromText(session.user)}`,
    ...flags, key.startsWith('-') && '--', key].filter(Boolean);
  // A shell would end the word at the NUL, and so select other keys.
  if (words.some(word => word.includes('\0'))) return h('p', {}, 'A command line cannot hold the byte \\x00. Choose a shorter prefix in Changes.');
  return [h('p', {}, title),
    h('div', {class: 'command', 'data-key': words.join(' ')},
      h('code', {}, words.map((word, at) => [at > 0 && ' ', h('span', {}, shellWord(word))])), h('button', {onclick: copy}, 'Copy'))];
}

const NAMESPACE = /^\/registry\/namespaces\/([a-z0-9][-a-z0-9]*)$/;
/** A resource has two segments if it begins with "services" or with an API group, which has a dot. */
const IN_NAMESPACE = /^\/registry\/(?:(?:services|[^/.]*\.[^/]*)\/[^/]+|(?!services\/)[^/.]+)\/([a-z0-9][-a-z0-9]*)\/[^/]+$/;
const NAMESPACES_MAX = 3;

/** Offers to bring back the Kubernetes namespaces to whose deletion these changes may belong. */
export function namespaceCommands(changes) {
  const names = changes.map(({key, action}) =>
    (NAMESPACE.exec(fromBase64(key)) ?? (action === 'delete' ? IN_NAMESPACE.exec(fromBase64(key)) : null))?.[1]);
  return [...new Set(names.filter(Boolean))].slice(0, NAMESPACES_MAX).map(name =>
    undoCommand(`If the namespace ${name} was deleted, bring it back with all its objects:`, [`--namespace=${name}`], ''));
}

/** The Clipboard API is missing on plain HTTP, whereas copying a selection works everywhere. */
function copy({target}) {
  getSelection().selectAllChildren(target.previousSibling);
  target.textContent = document.execCommand('copy') ? 'Copied' : 'Press Ctrl-C';
}

export const undoPanel = (...commands) => h('div', {id: 'undo'}, commands,
  dim('An undo shows its plan, and asks before it writes.'
    + (location.protocol === 'https:' ? ' Add --cacert, --cert and --key if the member needs them.' : '')));

export const withoutUndo = place => ({...place, undo: '', last: ''});

/** Opens or closes the commands for a revision. While they are open, the list ends at the revision `last`. */
export const undoLink = (place, revision, last) => place.undo === revision
  ? h('a', {class: 'undo', 'data-key': 'undo', href: address(withoutUndo(place))}, 'Close')
  : h('a', {class: 'undo', 'data-key': 'undo', href: address({...place, undo: revision, last})}, 'Undo…');
