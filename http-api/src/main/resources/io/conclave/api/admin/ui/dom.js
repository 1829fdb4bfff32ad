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

/** Gives an element these children. Only differences are applied, so focus, selection and scrolling stay. */
export function update(parent, ...children) {
  const wanted = present(children).map(child => child instanceof Node ? child : new Text(child));
  wanted.forEach((fresh, at) => {
    const old = parent.childNodes[at];
    if (!old) parent.append(fresh);
    else if (old.nodeName !== fresh.nodeName || old.id !== fresh.id) old.replaceWith(fresh);
    else if (old instanceof Text) old.data === fresh.data || (old.data = fresh.data);
    else {
      for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
      for (const {name, value} of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      old.onclick = fresh.onclick;
      update(old, [...fresh.childNodes]);
    }
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

export const note = text => h('p', {class: 'note'}, text);
export const dim = text => h('span', {class: 'dim'}, text);
export const tag = (text, tone = '') => h('span', {class: `tag ${tone}`}, text);
export const keyText = key => printable(key.slice(0, KEY_BYTES_SHOWN)) + (key.length > KEY_BYTES_SHOWN ? '…' : '');
export const keyLink = key => h('a', {class: 'mono', href: keyAddress(key)}, keyText(key));
export const button = (text, place, isCurrent) => h('a', {class: 'button', href: address(place), 'aria-current': isCurrent}, text);
export const facts = pairs => h('dl', {}, pairs.filter(Boolean).map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))));

export const card = (id, title, tools, ...body) =>
  h('section', {id, class: 'card'}, h('div', {class: 'head'}, h('h2', {}, title), tools), body);

/** A column has a title, a class, and optionally an element that replaces the title in the heading. */
export const table = (columns, rows) => h('table', {},
  h('thead', {}, h('tr', {}, columns.map(([title, kind, heading]) => h('th', {class: kind}, heading ?? title)))),
  h('tbody', {}, rows.map(cells => h('tr', {}, cells.map((cell, at) =>
    h('td', {class: columns[at][1], 'data-name': at && columns[at][0] || undefined}, cell))))));

/** Shows a prefix with a link to each of its directories. */
export function crumbs(view, prefix) {
  let length = 0;
  const links = (prefix.match(/[^/]*\/|[^/]+$/g) ?? []).map(part => [part, length += part.length]).slice(-CRUMBS_MAX)
    .map(([part, end]) => [dim(' › '), h('a', {class: 'mono', href: address({view, prefix: prefix.slice(0, end)})}, keyText(part))]);
  return [h('a', {href: address({view})}, 'All keys'), links];
}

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
