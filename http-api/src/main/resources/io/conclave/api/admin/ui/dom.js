// Builds and updates elements. Strings only ever become text nodes or attribute values, never markup.

import {address, keyAddress} from './address.js';
import {printable} from './bytes.js';

const KEY_BYTES_SHOWN = 400;
const CRUMBS_MAX = 12;

export const $ = id => document.getElementById(id);
const present = children => children.flat(Infinity).filter(child => child || child === 0);

/** Creates an element. The attribute onclick takes a function. */
export function h(tag, attributes, ...children) {
  const element = tag === 'svg' || tag === 'path'
    ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'onclick') element.onclick = value;
    else if (value !== undefined) element.setAttribute(name, value);
  }
  element.append(...present(children));
  return element;
}

/**
 * Gives an element these children. Only differences are applied, so focus, selection and scrolling stay. An element is
 * never reused for another row or link. If the focused one goes, its card gets the focus, where Enter does nothing.
 */
export function update(parent, ...children) {
  const focused = document.activeElement;
  const home = focused?.closest('.card');
  patch(parent, present(children).map(child => child instanceof Node ? child : new Text(child)));
  if (focused && !focused.isConnected) (home?.isConnected ? home : parent).focus({preventScroll: true});
}

/** The attribute data-key names what an element stands for. A link without one stands for its address. */
const identity = node => [node.nodeName, node.id, node.dataset?.key ?? node.getAttribute?.('href')].join(' ');

function patch(parent, wanted) {
  if (aimedRow?.parentNode === parent
    && wanted.findIndex(fresh => identity(fresh) === identity(aimedRow)) !== [...parent.childNodes].indexOf(aimedRow)) {
    parent.dataset.paused = '';
    return;
  }
  const unused = new Map();
  for (const old of [...parent.childNodes].reverse()) unused.get(identity(old))?.push(old) ?? unused.set(identity(old), [old]);
  const nodes = wanted.map(fresh => adapted(unused.get(identity(fresh))?.pop(), fresh));
  for (const old of [...unused.values()].flat()) old.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    // Moving a node would take the focus from it, so the others move around it.
    if (node === next || node.contains(document.activeElement)) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function adapted(old, fresh) {
  if (!old) return fresh;
  if (old instanceof Text) {
    if (old.data !== fresh.data) old.data = fresh.data;
    return old;
  }
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const {name, value} of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  old.onclick = fresh.onclick;
  patch(old, [...fresh.childNodes]);
  return old;
}

/** The row whose link or button the mouse is on. Its list is paused while a refresh would move it. */
let aimedRow;
export const releaseRows = () => aimedRow = null;
addEventListener('pointermove', ({pointerType, target}) => aimedRow = pointerType === 'mouse' ? target.closest?.('a, button')?.closest('tr, .change') : null);
addEventListener('pointerout', event => event.relatedTarget || releaseRows());

export const note = text => h('p', {class: 'note'}, text);
export const dim = text => h('span', {class: 'dim'}, text);
export const tag = (text, tone = '') => h('span', {class: `tag ${tone}`}, text);
export const keyText = key => printable(key.slice(0, KEY_BYTES_SHOWN)) + (key.length > KEY_BYTES_SHOWN ? '…' : '');
export const keyLink = key => h('a', {class: 'mono', href: keyAddress(key)}, keyText(key));
export const button = (text, place, isCurrent) => h('a', {class: 'button', href: address(place), 'data-key': text, 'aria-current': isCurrent}, text);
export const facts = pairs => h('dl', {}, pairs.filter(Boolean).map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))));

export const card = (id, title, tools, ...body) =>
  h('section', {id, class: 'card', tabindex: -1}, h('div', {class: 'head'}, h('h2', {}, title), tools), body);

/**
 * A column has a title, a class, and optionally an element that replaces the title in the heading. `names` tells what each
 * row stands for, if the text of its first cell does not.
 */
export const table = (columns, rows, names) => h('table', {},
  h('thead', {}, h('tr', {}, columns.map(([title, kind, heading]) => h('th', {class: kind}, heading ?? title)))),
  h('tbody', {}, rows.map((contents, row) => {
    const cells = contents.map((cell, at) => h('td', {class: columns[at][1], 'data-name': at && columns[at][0] || undefined}, cell));
    return h('tr', {'data-key': names?.[row] ?? cells[0].textContent}, cells);
  })));

/** Shows a prefix with a link to each of its directories. */
export function crumbs(view, prefix) {
  let length = 0;
  const links = (prefix.match(/[^/]*\/|[^/]+$/g) ?? []).map(part => [part, length += part.length]).slice(-CRUMBS_MAX)
    .map(([part, end]) => [dim(' › '), h('a', {class: 'mono', href: address({view, prefix: prefix.slice(0, end)})}, keyText(part))]);
  return [h('a', {href: address({view})}, 'All keys'), links];
}

/** Says that a list takes a text as a prefix, unless the text is plainly a directory with keys. */
export const prefixNote = (prefix, isEmpty) => prefix && (isEmpty || !prefix.endsWith('/')) && h('p', {class: 'note'},
  'This covers only the keys that begin with the prefix ', h('code', {}, keyText(prefix)), '. ',
  h('a', {href: address({view: 'keys', prefix, search: 1})}, 'Search for it in any part of a name'));

let pointedIds = [];
addEventListener('pointerover', event => pointedIds = event.pointerType === 'mouse' ? event.composedPath().map(node => node.id) : []);
addEventListener('pointerout', event => event.relatedTarget || (pointedIds = []));

/** Whether the mouse is on this element. Its rows must then stay in place, so that a click hits the right one. */
export const isPointedAt = id => pointedIds.includes(id);

/** The cursor of the page before each page that has been shown. */
const previousCursors = new Map();

/** Links to the other pages of a list, whose cursor is the parameter of that name. */
export function pager(place, name, next, summary) {
  const at = cursor => ({...place, [name]: cursor});
  const id = cursor => [place.view, place.prefix, place.by, place.action, name, cursor].join('\n');
  if (next) previousCursors.set(id(next), place[name]);
  const previous = previousCursors.get(id(place[name]));
  return (summary || next || place[name]) && h('div', {class: 'foot'}, dim(summary),
    place[name] && button('First', at('')), previous && button('Previous', at(previous)), next && button('Next', at(next)));
}
