// One state machine, or the parked work of its type.

const machineLink = (type, id, text = id) => link(text, 'machine', {type, id});

/** Indents JSON as text, because parsing would round large numbers. */
function indented(json) {
  if (!/^[[{]/.test(json)) return json;
  let depth = 0;
  const newLine = change => `\n${'  '.repeat(Math.max(0, Math.min(20, depth += change)))}`;
  return json.replace(/"(?:\\.|[^"\\])*"?|\[]|{}|[[\]{},:]/g, token => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token;
  });
}

function workItem({name, key, otherType, otherId, type, value, progress: {sinceMs, dueMs, attempts, reason, trace}}) {
  const facts = [sinceMs >= 0 && `stored ${time(sinceMs)}`, attempts > 0 && `attempt ${number(attempts)} failed`, dueMs >= 0 && `runs ${time(dueMs)}`];
  return el('li',
    el('div.spread',
      attempts > 0 ? pill('WARNING', 'parked') : pill('INFO', 'pending'),
      el('b', name, ' ', otherId && machineLink(otherType, otherId, `${otherType} ${otherId}`)),
      el('small', facts.filter(Boolean).join(' · ')),
      attempts > 0 && key && el('span.actions', changeButton('Retry', 'retry', {key}), changeButton('Discard…', 'discard', {key}))),
    el('code', `${type} ${value}`),
    reason && el('p.reason', reason),
    trace && el('pre', trace));
}

const machineView = ({stateType, state, problem, work, hasMoreWork, events}) => [
  el('h3', 'State'),
  problem ? el('p.reason', `The state is not shown: ${problem}`) : el('pre', `${stateType} ${indented(state)}`.trim()),
  el('h3', 'Timers, calls and messages'),
  work.length ? el('ul.work', work.map(workItem), hasMoreWork && el('li.muted', 'The machine has more.')) : el('p.muted', 'None'),
  el('h3', 'Events, newest first'),
  table(['Number', 'Time', 'Event'], events.map(it => [number(it.number), el('time', time(it.timeMs)), el('code', `${it.type} ${it.value}`)])) || el('p.muted', 'None')];

const parkedTable = (type, parked) => table(['Machine', 'Parked work', 'Attempts', 'Last failure'], parked.map(it =>
  [machineLink(type, it.machineId), it.command, number(it.attempts), el('code', it.reason)]));
