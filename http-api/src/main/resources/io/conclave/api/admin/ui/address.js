// The fragment of the address holds the view and its parameters, so links survive a reload and Back works.

import {directoryOf, hexByte} from './bytes.js';

const encode = bytes => bytes.replace(/[^\w/.~:@-]/g, byte => '%' + hexByte(byte));
const decode = text => text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** Returns the address of a view. Parameters are byte strings; empty ones are left out. */
export function address({view, ...parameters}) {
  const query = Object.entries(parameters).filter(([, value]) => value).map(([name, value]) => `${name}=${encode(String(value))}`);
  return `#${view}${query.length ? '?' : ''}${query.join('&')}`;
}

export const keyAddress = key => address({view: 'keys', prefix: directoryOf(key), key});

/** Returns the current view and its parameters. The short form #/a/b opens the key /a/b, and #/a/ the prefix. */
export function currentPlace() {
  const fragment = location.hash.slice(1);
  if (fragment.startsWith('/')) {
    const key = decode(fragment);
    return key.endsWith('/') ? {view: 'keys', prefix: key} : {view: 'keys', prefix: directoryOf(key), key};
  }
  const [view, query = ''] = fragment.split('?');
  const parameters = Object.fromEntries(query.split('&').filter(Boolean).map(pair => pair.split('=').map(decode)));
  return {prefix: directoryOf(parameters.key ?? ''), ...parameters, view: view || 'keys'};
}
