// Builds the view of one state machine, and the views of a type's parked work and lists of IDs.
// "Work" is a timer, message or external call. It is "parked" if it has failed and awaits a retry.

import {changeButton, link, pill, table} from './components.js';
import {byId, element} from './dom.js';
import {formatNumber, formatTime} from './format.js';

const MAX_JSON_INDENT = 20;

/** Matches a JSON string (even a truncated one), an empty array or object, or punctuation. */
const JSON_TOKEN = /"(?:\\.|[^"\\])*"?|\[]|{}|[[\]{},:]/g;

/** Builds the view of a state machine's pending work, history and state. */
export function machineDetails({stateType, state, problem, work, hasMoreWork, timeline}) {
  return element(
    'div.machine',
    element(
      'div',
      element('h3', 'Waiting for'),
      workList(work, hasMoreWork),
      element('h3', 'Timeline, newest first'),
      timeline.entries.length
        ? element('ol.timeline', timeline.entries.map(timelineItem))
        : element('p.muted', 'Nothing was found in the log.'),
      timeline.hasGaps &&
        element(
          'p.muted',
          'Parts of the log were skipped, so work that started or ended without an event may be missing.',
        ),
    ),
    element(
      'div',
      element('h3', 'State'),
      problem
        ? element('p.reason', `The state is not shown: ${problem}`)
        : element('pre', `${stateType} ${indentJson(state)}`.trim()),
    ),
  );
}

export function parkedWorkTable(type, parked) {
  return table(
    ['State machine', 'Parked work', 'Attempts', 'Last failure'],
    parked.map(({machineId, work}) => [
      machineLink(type, machineId),
      [element('b', work.type), element('p.muted', work.name, ' ', otherMachineLink(work))],
      formatNumber(work.progress.attempts),
      element('code', work.progress.reason),
    ]),
  );
}

export function machineIdList(type, ids) {
  const items = ids.map(id => element('li', machineLink(type, id)));
  return items.length > 0 && element('ul.ids', items);
}

/** Builds the links to a type's parked work and to each of its lists, and marks the current one. */
export function machineTypeTabs({type, id, list, cause}, listNames) {
  const tab = (text, query, isCurrent) =>
    Object.assign(link(text, 'machine', {type, ...query}), {ariaCurrent: isCurrent && 'page'});
  return [
    tab('All parked work', {}, !id && !list && !cause),
    ...listNames.map(name => tab(`List: ${name}`, {list: name}, name === list)),
  ];
}

/** Offers the operator commands with their JSON templates, or hides the form if there are none. */
export function renderCommandForm(templates) {
  const form = byId('send');
  const names = Object.keys(templates);
  const showTemplate = () => {
    form.json.value = templates[form.command.value] ?? '';
  };
  form.hidden = names.length === 0;
  form.command.replaceChildren(...names.map(name => element('option', name)));
  form.command.onchange = showTemplate;
  showTemplate();
}

function machineLink(type, id, text = id) {
  return link(text, 'machine', {type, id});
}

/** Creates a link to the sender or receiver of a message, if there is one. */
function otherMachineLink({otherType, otherId}) {
  return otherId && machineLink(otherType, otherId, `${otherType} ${otherId}`);
}

function workList(work, hasMoreWork) {
  if (work.length === 0 && !hasMoreWork) {
    return element('p.muted', 'No timer, external call or message is pending.');
  }
  return element(
    'ul.work',
    work.map(workItem),
    hasMoreWork && element('li.muted', 'There may be more.'),
  );
}

function workItem(work) {
  const {name, key, type, value} = work;
  const {sinceMs, dueMs, attempts, reason, trace} = work.progress;
  const isParked = attempts > 0;
  const parkedLabel = name === 'message to' ? 'parked at the receiver' : 'parked';
  const facts = [
    sinceMs >= 0 && `stored ${formatTime(sinceMs)}`,
    isParked && `attempt ${formatNumber(attempts)} failed`,
    dueMs >= 0 && `runs ${formatTime(dueMs)}`,
  ];
  return element(
    'li',
    element(
      'div.spread',
      isParked ? pill('WARNING', parkedLabel) : pill('INFO', 'pending'),
      element('b', name, ' ', otherMachineLink(work)),
      element('small', facts.filter(Boolean).join(' · ')),
      isParked &&
        key &&
        element(
          'span.actions',
          changeButton('Retry', 'retry', {key}),
          changeButton('Discard…', 'discard', {key}),
        ),
    ),
    element('code', `${type} ${value}`),
    reason && element('p.reason', reason),
    trace && element('pre', trace),
  );
}

function timelineItem(entry) {
  return element(
    `li.${timelineTone(entry)}`,
    element('time', formatTime(entry.timeMs)),
    element('span', element('b', entry.kind), ` ${entry.action} `, otherMachineLink(entry)),
    element('code', element('b', entry.type), ` ${entry.value}`),
  );
}

function timelineTone({kind, action}) {
  if (/(failed|parked|operator)(, from)?$/.test(action)) return 'WARNING';
  return kind === 'event' ? 'INFO' : 'PLAIN';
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
