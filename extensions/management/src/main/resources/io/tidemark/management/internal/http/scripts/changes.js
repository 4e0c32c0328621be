// Carries out the changes that an operator requests, such as draining a node or discarding parked
// work. Risky changes need a confirmation, and the outcome appears below the cluster's status.

import {ApiError, request} from './api.js';
import {byId, render} from './dom.js';
import {formatDateTime, formatNumber} from './format.js';
import {currentView, reloadView, renderError} from './views.js';

const BACKUP_POLL_INTERVAL_MS = 500;
const BACKUP_TIMEOUT_MS = 10 * 60 * 1000;
const SERVICE_UNAVAILABLE = 503;

/** The handlers by the name given to `changeButton`. Each receives its button's parameters. */
const BUTTON_HANDLERS = {
  drain: drainNode,
  activate: activateNode,
  backup: () => runChange(takeBackup),
  retry: retryWork,
  discard: discardWork,
  retryAll: retryAllWork,
  discardAll: discardAllWork,
};

/** Adds the listeners for all buttons and forms that change something. */
export function installChangeHandlers() {
  window.addEventListener('click', ({target}) => {
    if (!document.body.classList.contains('changing')) {
      BUTTON_HANDLERS[target.dataset?.change]?.(target.dataset);
    }
  });
  byId('send').onsubmit = sendCommand;
  byId('level').onsubmit = setLogLevel;
  byId('reset').onsubmit = resetOffsets;
  byId('reset').to.onchange = ({target}) => {
    target.form.time.disabled = target.value !== 'time';
  };
}

async function drainNode({node}) {
  const effect =
    'Its replicas and its vote move to other nodes. It keeps running, and you can activate it again.';
  if (await confirmChange(`Drain node ${node}?`, effect, 'Drain')) {
    await runChange(async () => {
      await request('drain', {node}, 'PUT');
      return `Node ${node} is draining.`;
    });
  }
}

async function activateNode({node}) {
  if (await confirmChange(`Activate node ${node}?`, 'Replicas can move to it again.', 'Activate')) {
    await runChange(async () => {
      await request('drain', {node}, 'DELETE');
      return `Node ${node} is active again.`;
    });
  }
}

/** Starts a backup, and polls until it is complete. */
async function takeBackup() {
  const deadlineMs = performance.now() + BACKUP_TIMEOUT_MS;
  let state = await request('backup', {}, 'PUT');
  while (!state.done) {
    if (performance.now() > deadlineMs) {
      throw new ApiError('The backup is not complete yet. Look at the problems above.');
    }
    await new Promise(resolve => setTimeout(resolve, BACKUP_POLL_INTERVAL_MS));
    try {
      state = await request('backup', {task: state.task}, 'PUT');
    } catch (error) {
      // Keep polling after a temporary failure, such as a failover of the controller.
      if (error.status !== SERVICE_UNAVAILABLE) throw error;
    }
  }
  return 'The backup is complete.';
}

async function retryWork({key}) {
  const query = {...currentView().query, key};
  await runChange(() => changeParkedItem(query, 'PUT', 'The next attempt has started.'));
}

async function discardWork({key}) {
  const query = {...currentView().query, key};
  const question = `Discard ${key} of state machine ${query.id}?`;
  if (await confirmChange(question, describeDiscardEffect(query.type), 'Discard')) {
    await runChange(() => changeParkedItem(query, 'DELETE', 'The work is discarded.'));
  }
}

async function retryAllWork({type, cause}) {
  await runChange(() => changeAllParkedItems({type, cause}, 'PUT', 'Retried'));
}

async function discardAllWork({type, cause, text}) {
  const effect = `${text}\n\n${describeDiscardEffect(type)}`;
  if (await confirmChange('Discard all work with this cause?', effect, 'Discard all')) {
    await runChange(() => changeAllParkedItems({type, cause}, 'DELETE', 'Discarded'));
  }
}

function describeDiscardEffect(type) {
  if (type === 'tidemark.jobs') {
    return 'A discarded run is skipped, and its job continues with the next run.';
  }
  return (
    'Discarded work is never attempted again. If the state machine that made an external call ' +
    'or sent a message has an onFailure handler for it, that handler runs.'
  );
}

/** Retries (PUT) or discards (DELETE) one parked item, and returns the outcome to show. */
async function changeParkedItem(query, method, successText) {
  const {found} = await request('parked', query, method);
  reloadView();
  return found ? successText : 'This work is no longer parked.';
}

/** Retries (PUT) or discards (DELETE) all parked items with one cause, one page per request. */
async function changeAllParkedItems(query, method, verb) {
  let count = 0;
  let cursor = '';
  const progress = () => `${verb} ${formatNumber(count)} ${count === 1 ? 'item' : 'items'}`;
  try {
    do {
      const page = await request('parked', {...query, from: cursor}, method);
      count += page.changed;
      cursor = page.next;
      renderOutcome('INFO', `${progress()} so far…`);
    } while (cursor);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new ApiError(`${progress()} before this error: ${error.message}`, error.status);
  }
  reloadView();
  return `${progress()}.`;
}

async function sendCommand(event) {
  event.preventDefault();
  const {type, id} = currentView().query;
  const command = event.target.command.value;
  const json = event.target.json.value;
  if (await confirmChange(`Send ${command} to ${type} ${id}?`, json, 'Send')) {
    await runChange(async () => {
      const {reply} = await request('command', {type, id, command, json}, 'PUT');
      return `${command} has run. Its reply is ${reply}`;
    });
    reloadView();
  }
}

function setLogLevel(event) {
  event.preventDefault();
  request('log-levels', new FormData(event.target), 'PUT').then(reloadView, renderError);
}

async function resetOffsets(event) {
  event.preventDefault();
  const form = event.target;
  const {id} = currentView().query;
  const topic = form.topic.value;
  const time = form.time.disabled ? null : new Date(form.time.value);
  const to = time ? time.toISOString() : form.to.value;
  const target = time ? formatDateTime(time.getTime()) : form.to.selectedOptions[0].text;
  const scope = topic ? `topic ${topic}` : 'all its topics';
  const effect = `In ${scope}, its consumers will read records again or skip them. The old offsets are lost.`;
  if (await confirmChange(`Reset group ${id} to ${target}?`, effect, 'Reset')) {
    await runChange(async () => {
      const {partitions} = await request('offsets', {id, topic, to}, 'PUT');
      return `Group ${id} is reset in ${partitions} of its partitions.`;
    });
  }
}

/** Opens a dialog that explains a change's effect, and resolves to whether the operator confirms. */
function confirmChange(question, effect, confirmLabel) {
  render('question', question);
  render('effect', effect);
  render('yes', confirmLabel);
  const dialog = byId('confirm');
  // Closing the dialog with Escape could otherwise return an earlier "yes".
  dialog.returnValue = 'no';
  dialog.showModal();
  return new Promise(resolve => {
    dialog.onclose = () => resolve(dialog.returnValue === 'yes');
  });
}

/** Runs a change, which resolves to a sentence about its outcome, and shows that or the error. */
async function runChange(change) {
  renderOutcome('INFO', 'Working…');
  document.body.classList.add('changing');
  try {
    renderOutcome('GOOD', await change());
  } catch (error) {
    const unknownOutcome = 'The node did not answer. The change may have happened or not.';
    renderOutcome('CRITICAL', error instanceof ApiError ? error.message : unknownOutcome);
  }
  document.body.classList.remove('changing');
}

function renderOutcome(tone, text) {
  byId('outcome').className = tone;
  render('outcome', text);
}
