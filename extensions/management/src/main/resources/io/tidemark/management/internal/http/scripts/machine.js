// Builds the view of one state machine, and the table of parked timers. A timer is "parked" if its
// command has failed and it awaits a retry.

import {changeButton, link, table} from './components.js';
import {element} from './dom.js';
import {formatNumber} from './format.js';

const MAX_JSON_INDENT = 20;

/** Matches a JSON string (even a truncated one), an empty array or object, or punctuation. */
const JSON_TOKEN = /"(?:\\.|[^"\\])*"?|\[]|{}|[[\]{},:]/g;

/** Builds the view of a state machine's current state, and of its parked timers if it has any. */
export function machineDetails(type, {stateType, state, parked, mayHaveMoreParked}) {
  return element(
    'div.machine',
    element('h3', 'State'),
    element('pre', `${stateType} ${indentJson(state)}`.trim()),
    parked.length > 0 && [element('h3', 'Parked timers'), parkedTimerTable(type, parked)],
    mayHaveMoreParked &&
      element(
        'p.muted',
        "The partition has more parked timers than its leader lists. If some are this state machine's, they appear here after their next attempt.",
      ),
  );
}

export function parkedTimerTable(type, timers) {
  return table(
    ['State machine', 'Timer', 'Command', 'Attempts', 'Last failure', ''],
    timers.map(({id, key, command, attempts, reason}) => [
      link(id, 'machine', {type, id}),
      key,
      command,
      formatNumber(attempts),
      element('code', reason),
      element(
        'span.actions',
        changeButton('Retry', 'retry', {type, id, key}),
        changeButton('Discard…', 'discard', {type, id, key}),
      ),
    ]),
  );
}

/** Indents JSON without parsing it, because parsing would round large numbers. */
function indentJson(json) {
  if (!/^[[{]/.test(json)) return json;
  let depth = 0;
  const newLine = depthChange => {
    depth += depthChange;
    return `\n${'  '.repeat(Math.max(0, Math.min(MAX_JSON_INDENT, depth)))}`;
  };
  return json.replace(JSON_TOKEN, token => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token;
  });
}
