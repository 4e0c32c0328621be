// One state machine with its timeline, or the parked work and the lists of its type.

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
      attempts > 0 ? pill('WARNING', name === 'message to' ? 'parked at the receiver' : 'parked') : pill('INFO', 'pending'),
      el('b', name, ' ', otherId && machineLink(otherType, otherId, `${otherType} ${otherId}`)),
      el('small', facts.filter(Boolean).join(' · ')),
      attempts > 0 && key && el('span.actions', changeButton('Retry', 'retry', {key}), changeButton('Discard…', 'discard', {key}))),
    el('code', `${type} ${value}`),
    reason && el('p.reason', reason),
    trace && el('pre', trace));
}

const timelineItem = ({timeMs, kind, action, otherType, otherId, type, value}) => el(`li.${/(failed|parked|operator)(, from)?$/.test(action) ? 'WARNING' : kind === 'event' ? 'INFO' : 'PLAIN'}`,
  el('time', time(timeMs)),
  el('span', el('b', kind), ` ${action} `, otherId && machineLink(otherType, otherId, `${otherType} ${otherId}`)),
  el('code', el('b', type), ` ${value}`));

const machineView = ({stateType, state, problem, work, hasMoreWork, timeline}) => el('div.machine',
  el('div',
    el('h3', 'Waiting for'),
    work.length || hasMoreWork ? el('ul.work', work.map(workItem), hasMoreWork && el('li.muted', 'There may be more.')) : el('p.muted', 'No timer, external call or message is pending.'),
    el('h3', 'Timeline, newest first'),
    timeline.entries.length ? el('ol.timeline', timeline.entries.map(timelineItem)) : el('p.muted', 'Nothing was found in the log.'),
    timeline.hasGaps && el('p.muted', 'Parts of the log were skipped, so work that started or ended without an event may be missing.')),
  el('div',
    el('h3', 'State'),
    problem ? el('p.reason', `The state is not shown: ${problem}`) : el('pre', `${stateType} ${indented(state)}`.trim())));

const parkedTable = (type, parked) => table(['State machine', 'Parked work', 'Attempts', 'Last failure'], parked.map(({machineId, work}) => [
  machineLink(type, machineId),
  [el('b', work.type), el('p.muted', work.name, ' ', work.otherId && machineLink(work.otherType, work.otherId, `${work.otherType} ${work.otherId}`))],
  number(work.progress.attempts), el('code', work.progress.reason)]));

const idList = (type, ids) => ids.length > 0 && el('ul.ids', ids.map(id => el('li', machineLink(type, id))));

function typeTabs({type, id, list, cause}, lists) {
  const tab = (text, query, isCurrent) => Object.assign(link(text, 'machine', {type, ...query}), {ariaCurrent: isCurrent && 'page'});
  return [tab('All parked work', {}, !id && !list && !cause), ...lists.map(it => tab(`List: ${it}`, {list: it}, it === list))];
}

function showCommands(templates) {
  const form = byId('send');
  form.hidden = Object.keys(templates).length === 0;
  form.command.replaceChildren(...Object.keys(templates).map(name => el('option', name)));
  form.command.onchange = () => form.json.value = templates[form.command.value] ?? '';
  form.command.onchange();
}
