// The changes that a visitor can request. The server checks the rights; the page only hides the buttons.

const POLL_MS = 500;
const BACKUP_TIMEOUT_MS = 600e3;

function loadRights(query) {
  const allow = rights => ['cluster', 'group', 'machine'].forEach(it => document.body.classList.toggle(`may-${it}`, rights[it] === true));
  api('rights', query).then(allow, () => allow({}));
}

const repairRights = new Map();

/** It is false until the server has answered, and the next refresh then shows the buttons. */
function mayRepair(type) {
  if (!repairRights.has(type)) {
    repairRights.set(type, false);
    api('rights', {type}).then(it => repairRights.set(type, it.machine), () => repairRights.delete(type));
  }
  return repairRights.get(type);
}

function confirmed(question, effect, verb) {
  show('question', question);
  show('effect', effect);
  show('yes', verb);
  const dialog = byId('confirm');
  dialog.returnValue = 'no';
  dialog.showModal();
  return new Promise(resolve => dialog.onclose = () => resolve(dialog.returnValue === 'yes'));
}

function showOutcome(tone, text) {
  byId('outcome').className = tone;
  show('outcome', text);
}

/** The change returns a sentence about its result. */
async function run(change) {
  showOutcome('INFO', 'Working…');
  document.body.classList.add('changing');
  try {
    showOutcome('GOOD', await change());
  } catch (error) {
    showOutcome('CRITICAL', error.refused ? error.message : 'The node did not answer. The change may have happened or not.');
  }
  document.body.classList.remove('changing');
}

async function backUp() {
  const until = performance.now() + BACKUP_TIMEOUT_MS;
  let state = await api('backup', {}, 'PUT');
  while (!state.done) {
    if (performance.now() > until) throw Object.assign(new Error('The backup is not complete yet. Look at the problems above.'), {refused: true});
    await new Promise(resolve => setTimeout(resolve, POLL_MS));
    state = await api('backup', {task: state.task}, 'PUT').catch(error => error.status === 503 ? state : Promise.reject(error));
  }
  return 'The backup is complete.';
}

async function changeWork(query, method, outcome) {
  const {found} = await api('parked', query, method);
  load();
  return found ? outcome : 'This work is no longer parked.';
}

/** The server changes one page of the work in each request. */
async function changeAll(query, method, verb) {
  let count = 0;
  let from = '';
  const outcome = () => `${verb} ${number(count)} ${count === 1 ? 'item' : 'items'}`;
  do {
    const page = await api('parked', {...query, from}, method)
      .catch(error => Promise.reject(error.refused ? Object.assign(error, {message: `${outcome()} before this error: ${error.message}`}) : error));
    count += page.changed;
    from = page.next;
    showOutcome('INFO', `${outcome()} so far…`);
  } while (from);
  load();
  return `${outcome()}.`;
}

const discardEffect = type => type === 'tidemark.jobs'
  ? 'A discarded run is skipped, and its job continues with the next run.'
  : 'Discarded work is never attempted again. If the state machine that made an external call or sent a message has an onFailure handler for it, that handler runs.';

async function discard(query) {
  const effect = discardEffect(query.type);
  if (await confirmed(`Discard ${query.key} of state machine ${query.id}?`, effect, 'Discard')) run(() => changeWork(query, 'DELETE', 'The work is discarded.'));
}

const CHANGES = {
  drain: async ({node}) => await confirmed(`Drain node ${node}?`, 'Its replicas and its vote move to other nodes. It keeps running, and you can activate it again.', 'Drain')
    && run(() => api('drain', {node}, 'PUT').then(() => `Node ${node} is draining.`)),
  activate: async ({node}) => await confirmed(`Activate node ${node}?`, 'Replicas can move to it again.', 'Activate')
    && run(() => api('drain', {node}, 'DELETE').then(() => `Node ${node} is active again.`)),
  backup: () => run(backUp),
  retry: ({key}) => run(() => changeWork({...place.query, key}, 'PUT', 'The next attempt has started.')),
  discard: ({key}) => discard({...place.query, key}),
  retryAll: ({type, cause}) => run(() => changeAll({type, cause}, 'PUT', 'Retried')),
  discardAll: async ({type, cause, text}) => await confirmed('Discard all work with this cause?', `${text}\n\n${discardEffect(type)}`, 'Discard all')
    && run(() => changeAll({type, cause}, 'DELETE', 'Discarded')),
};

addEventListener('click', ({target}) => {
  if (!document.body.classList.contains('changing')) CHANGES[target.dataset?.change]?.(target.dataset);
});
byId('send').onsubmit = async event => {
  event.preventDefault();
  const query = {type: place.query.type, id: place.query.id, command: event.target.command.value, json: event.target.json.value};
  if (await confirmed(`Send ${query.command} to ${query.type} ${query.id}?`, query.json, 'Send')) {
    await run(() => api('command', query, 'PUT').then(it => `${query.command} has run. Its reply is ${it.reply}`));
    load();
  }
};
byId('reset').to.onchange = ({target}) => target.form.time.disabled = target.value !== 'time';
byId('reset').onsubmit = async event => {
  event.preventDefault();
  const {to, time, topic} = event.target;
  const query = {id: place.query.id, topic: topic.value, to: time.disabled ? to.value : new Date(time.value).toISOString()};
  const where = time.disabled ? to.selectedOptions[0].text : date(new Date(time.value).getTime());
  const effect = `In ${query.topic ? `topic ${query.topic}` : 'all its topics'}, its consumers will read records again or skip them. The old offsets are lost.`;
  if (await confirmed(`Reset group ${query.id} to ${where}?`, effect, 'Reset')) {
    run(() => api('offsets', query, 'PUT').then(it => `Group ${query.id} is reset in ${it.partitions} of its partitions.`));
  }
};
