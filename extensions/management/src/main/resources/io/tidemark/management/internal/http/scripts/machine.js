// Builds the view of one state machine, and the table of parked timers. A timer is "parked" if its
// command has failed and it awaits a retry.

import {request} from './api.js';
import {changeButton, link, table} from './components.js';
import {element, render} from './dom.js';
import {formatNumber, isKnown} from './format.js';
import {isCurrent, setCursorButtons} from './view.js';

const MAX_JSON_INDENT = 20;
const TIMERS_PER_PAGE = 50;

/** Matches a JSON string (even a truncated one), an empty array or object, or punctuation. */
const JSON_TOKEN = /"(?:\\.|[^"\\])*"?|\[]|{}|[[\]{},:]/g;

/** Shows the state machine that the query names, or else the parked timers of its type. */
export async function loadMachine(view) {
  const {type, id} = view.query;
  if (!type) {
    render('note', 'Choose a type. Without an ID, you get its parked timers.');
  } else if (id) {
    const machine = await request('machine', {type, id});
    if (!isCurrent(view)) return;
    render('table', machineDetails(type, machine));
    render('note');
  } else {
    await loadParkedTimers(view);
  }
}

async function loadParkedTimers(view) {
  const {type} = view.query;
  const {parked, next, unavailable, total} = await request('parked', {
    type,
    from: view.cursors.at(-1) ?? '',
    limit: TIMERS_PER_PAGE,
  });
  if (!isCurrent(view)) return;
  render('table', parkedTimerTable(type, parked));
  render(
    'notice',
    unavailable.length > 0 &&
      `Partial: the timers of these partitions are missing, because they do not answer: ${unavailable.join(', ')}.`,
  );
  const all = isKnown(total) ? formatNumber(total) : 'an unknown number';
  const page = next || view.cursors.length > 0 ? ` (page ${view.cursors.length + 1})` : '';
  render('note', `Parked timers listed: ${formatNumber(parked.length)} of ${all}${page}`);
  setCursorButtons(view, next);
}

/** Builds the view of a state machine's current state, and of its parked timers if it has any. */
function machineDetails(type, {stateType, state, parked, mayHaveMoreParked}) {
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

function parkedTimerTable(type, timers) {
  return table(
    ['State machine', 'Timer', 'Command', 'Attempts', 'Last failure', ''],
    timers.map(({id, key, command, attempts, reason}) => [
      link(id, 'machine', {type, id}),
      element('span.name', key),
      element('span.name', command),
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
