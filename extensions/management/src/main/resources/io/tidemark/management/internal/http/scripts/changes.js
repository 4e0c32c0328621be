// Carries out the changes that an operator requests, such as draining a node or discarding a timer.
// Risky changes need a confirmation, and the outcome appears below the cluster's status, or at the
// top of the screen if the page is scrolled.

import {ApiError, NoAnswerError, request} from './api.js';
import {byId, render} from './dom.js';
import {formatDateTime} from './format.js';
import {currentView, reloadView, renderError} from './view.js';

const BACKUP_POLL_INTERVAL_MS = 500;
const BACKUP_TIMEOUT_MS = 10 * 60 * 1000;
const SERVICE_UNAVAILABLE = 503;

/** The handlers by the name given to `changeButton`. Each receives its button's parameters. */
const BUTTON_HANDLERS = {
  drain: drainNode,
  activate: activateNode,
  backup: () => runChange(takeBackup),
  retry: retryTimer,
  discard: discardTimer,
};

/** Adds the listeners for all buttons and forms that change something. */
export function installChangeHandlers() {
  window.addEventListener('click', ({target}) => {
    if (!document.body.classList.contains('changing')) {
      BUTTON_HANDLERS[target.dataset?.change]?.(target.dataset);
    }
  });
  byId('level').onsubmit = setLogLevel;
  byId('reset').onsubmit = resetOffsets;
  byId('reset').to.onchange = enableResetTime;
}

/** Clears the form that resets offsets, so that one group's choices are not applied to another. */
export function clearResetForm() {
  byId('reset').reset();
  enableResetTime();
}

function enableResetTime() {
  const form = byId('reset');
  form.time.disabled = form.to.value !== 'time';
}

async function drainNode({node}) {
  const effect =
    'Its replicas and its vote move to other nodes. It keeps running, and you can activate it again.';
  if (await confirmChange(`Drain node ${node}?`, effect, 'Drain')) {
    await runChange(async () => {
      await request('drain', {node}, 'PUT');
      return `The drain of node ${node} has started.`;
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

async function retryTimer({type, id, key}) {
  await runChange(() => changeParkedTimer({type, id, key}, 'PUT', 'The next attempt has started.'));
}

async function discardTimer({type, id, key}) {
  const question = `Discard timer ${key} of state machine ${id}?`;
  const effect =
    type === 'tidemark.jobs'
      ? 'A discarded run is skipped, and its job continues with the next run.'
      : 'A discarded timer is never attempted again.';
  if (await confirmChange(question, effect, 'Discard')) {
    await runChange(() => changeParkedTimer({type, id, key}, 'DELETE', 'The timer is discarded.'));
  }
}

/** Retries (PUT) or discards (DELETE) a parked timer, and returns the outcome to show. */
async function changeParkedTimer(timer, method, successText) {
  const {found} = await request('parked', timer, method);
  reloadView();
  return found ? successText : 'This timer is no longer parked.';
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
    renderOutcome('CRITICAL', error instanceof NoAnswerError ? unknownOutcome : error.message);
  }
  document.body.classList.remove('changing');
}

function renderOutcome(tone, text) {
  byId('outcome').className = `card ${tone}`;
  render('outcome', text);
}
