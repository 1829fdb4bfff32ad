// Keeps a held key, a repeated shortcut or a double click from reaching a control that its first use has brought up.

/** The time that a user needs to notice a new question. */
const NOTICE_MS = 1000;
const SAME_PLACE_PIXELS = 8;
const MODIFIERS = ['Control', 'Meta', 'Shift', 'Alt'];

let lastGesture = {};
let ignoredUntil = 0;

/** Ignores the last key press or click for as long as the user keeps repeating it. Any other input counts at once. */
export const ignoreRepeats = () => ignoredUntil = performance.now() + NOTICE_MS;

const isSame = (one, other) => one.type === other.type && (one.type === 'keydown'
  ? one.key === other.key && one.ctrlKey === other.ctrlKey && one.metaKey === other.metaKey
  : Math.hypot(one.clientX - other.clientX, one.clientY - other.clientY) <= SAME_PLACE_PIXELS);

function filter(event) {
  // The click that Enter or Space causes belongs to that key press.
  if (MODIFIERS.includes(event.key) || event.type === 'click' && event.isTrusted && event.detail === 0) return;
  const isRepeat = event.isTrusted && isSame(event, lastGesture);
  if (isRepeat && ignoredUntil && (event.repeat || performance.now() < ignoredUntil)) {
    ignoreRepeats();
    event.preventDefault();
    event.stopImmediatePropagation();
  } else {
    [lastGesture, ignoredUntil] = [event, 0];
  }
}

for (const type of ['keydown', 'click', 'input']) addEventListener(type, filter, {capture: true});
// The press of an ignored click must not move the focus to the control below it either.
addEventListener('mousedown', event => {
  const click = {type: 'click', clientX: event.clientX, clientY: event.clientY};
  if (performance.now() < ignoredUntil && isSame(click, lastGesture)) event.preventDefault();
}, {capture: true});
