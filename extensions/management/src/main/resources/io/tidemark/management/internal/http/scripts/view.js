// Keeps track of the view that is shown below the cluster's status, such as the table of topics or
// one state machine. If a refresh fails, the view's content stays, but is marked as old.

import {byId, render} from './dom.js';
import {formatTime} from './format.js';

/** The elements that a view fills, and that must not show another view's content. */
const CONTENT = ['table', 'note', 'notice', 'error', 'outcome', 'topic-summary', 'topic-settings'];

/**
 * The name, query and loader of the view that is shown. Every change replaces this object, so a
 * loader can compare it with its own to drop a response that arrives after the operator has moved on.
 */
let current;

/** When the view's content was last loaded, or null if it has none yet. */
let loadedAtMs = null;

export const currentView = () => current;
export const isCurrent = view => view === current;

/** Clears the previous view, and loads another one with the function `load`. */
export function openView(name, query, load) {
  for (const id of CONTENT) render(id);
  for (const id of ['fold', 'previous', 'next']) setButton(id, null);
  markAsOld(false);
  document.body.classList.remove('view-failed');
  loadedAtMs = null;
  current = {name, query, load, cursors: []};
  reloadView();
}

/**
 * Changes parameters of the view, such as its filter, and removes the empty ones. They are kept in
 * the URL, so that they survive the browser's Back and Reload.
 */
export function updateQuery(changes) {
  const entries = Object.entries({...current.query, ...changes}).filter(([, value]) => value);
  history.replaceState(null, '', `#${current.name}?${new URLSearchParams(entries)}`);
  updateView({query: Object.fromEntries(entries)});
}

function updateView(properties) {
  current = {...current, ...properties};
  reloadView();
}

/** Loads the current view's content. A failure is shown on the page instead of being thrown. */
export async function reloadView() {
  const view = current;
  try {
    await view.load(view);
    if (!isCurrent(view)) return;
    loadedAtMs = Date.now();
    render('error');
    document.body.classList.remove('view-failed');
  } catch (error) {
    if (!isCurrent(view)) return;
    renderError(error);
    const hasContent = loadedAtMs !== null && byId('table').hasChildNodes();
    render('note', hasContent && `Not live: this is the view of ${formatTime(loadedAtMs)}.`);
    document.body.classList.add('view-failed');
  }
}

export function renderError(error) {
  render('error', error.message);
}

/** Says that the view's leaders and in-sync replicas may have changed, and removes their colours. */
export function markAsOld(isOld) {
  document.body.classList.toggle('view-old', isOld);
}

/** Gives a button below the view this action, or hides the button if there is none. */
export function setButton(id, action) {
  byId(id).hidden = !action;
  byId(id).onclick = action || null;
}

/**
 * Sets up Previous and Next for a list in which each page names the start of the next one. The view's
 * `cursors` are the starts of the pages that the operator has stepped through.
 */
export function setCursorButtons({cursors}, next) {
  setButton('previous', cursors.length > 0 && (() => updateView({cursors: cursors.slice(0, -1)})));
  setButton('next', next && (() => updateView({cursors: [...cursors, next]})));
}
