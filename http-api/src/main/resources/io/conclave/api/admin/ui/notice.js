// The notice above the view, which reports the result of a button.

import {$, update} from './dom.js';
import {Outage} from './failure.js';

let isAboutOutage = false;

/** Shows a text or a failure. Without an argument, it removes the notice. */
export function showNotice(report) {
  isAboutOutage = report instanceof Outage;
  update($('notice'), report?.message ?? report);
  if (report instanceof Error) $('notice').scrollIntoView({block: 'nearest'});
}

export const removeOutageNotice = () => isAboutOutage && showNotice();
