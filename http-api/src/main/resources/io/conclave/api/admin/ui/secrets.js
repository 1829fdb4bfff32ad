// Hides the Secrets of Kubernetes until a click. The address does not hold the choice, so no link reveals one.

import {currentPlace} from './address.js';
import {h} from './dom.js';

let revealed = '';

/** The second form has another --etcd-prefix. */
export const isSecret = key => /^\/registry\/secrets\/|\/secrets\/[^/]+\/[^/]+$/.test(key);
export const isHidden = key => isSecret(key) && key !== revealed;
export const hideSecret = () => revealed = '';

export const revealButton = key => isSecret(key) && h('button', {class: 'reveal', onclick() {
  revealed = isHidden(key) ? key : '';
  dispatchEvent(new Event('hashchange'));
}}, isHidden(key) ? 'Show Secret' : 'Hide Secret');

addEventListener('hashchange', () => currentPlace().key === revealed || hideSecret());
