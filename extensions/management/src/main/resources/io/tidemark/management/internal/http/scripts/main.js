// Starts the dashboard, handles navigation, and refreshes the page periodically. The URL's fragment
// selects the view, as in "#partition?topic=orders&partition=0", so every view can be shared.
//
// status.js shows the cluster's health, views.js lists the views, view.js loads the selected one,
// and changes.js handles the operator's changes.

import {clearResetForm, installChangeHandlers} from './changes.js';
import {byId, render} from './dom.js';
import {sortByHeading} from './paged-table.js';
import {loadPermissions} from './permissions.js';
import {loadStatus} from './status.js';
import {currentView, openView, reloadView, updateQuery} from './view.js';
import {VIEWS} from './views.js';

const STATUS_REFRESH_MS = 400;
const SLOW_REFRESH_MS = 2000;

/** Shows the view that the URL's fragment selects, and fills the search forms from its query. */
function navigate() {
  const [requestedName, parameters] = location.hash.slice(1).split('?');
  const name = Object.hasOwn(VIEWS, requestedName) ? requestedName : 'partitions';
  const query = Object.fromEntries(new URLSearchParams(parameters));
  for (const section of document.querySelectorAll('[data-views]')) {
    section.hidden = !section.dataset.views.split(' ').includes(name);
  }
  for (const tab of document.querySelectorAll('header nav a')) {
    tab.setAttribute('aria-current', tab.hash.startsWith(`#${name}`) && 'page');
  }
  const inputs = document.querySelectorAll('#lookup input, #inspect input, #filter');
  for (const input of inputs) {
    input.value = query[input.name] ?? '';
  }
  document.body.dataset.view = name;
  clearResetForm();
  render('title', VIEWS[name].title(query));
  openView(name, query, VIEWS[name].load);
  loadPermissions();
}

/** Puts a search form's values into the URL, and shows the result. */
function submitSearch(event) {
  event.preventDefault();
  const form = event.target;
  const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value));
  history.pushState(null, '', `#${form.dataset.views}?${query}`);
  navigate();
}

function focusFilterOnSlash(event) {
  if (event.key === '/' && !event.target.matches('input, select')) {
    event.preventDefault();
    byId('filter').focus();
  }
}

/**
 * Keeps refreshing the status, and the views that are cheap to load, while the page is visible. When
 * the node answers again after a failure, it also loads any other view that has failed.
 */
async function pollStatus(wasLive = true) {
  let isLive = wasLive;
  if (document.hidden) {
    // The title would otherwise go on saying that the cluster is healthy.
    document.title = 'Tidemark';
  } else {
    const {refreshesWithStatus} = VIEWS[currentView().name];
    [isLive] = await Promise.all([loadStatus(), refreshesWithStatus && reloadView()]);
    const showsError = document.querySelector('[role=alert]:not(:empty)');
    if (isLive && !wasLive && showsError) reloadView();
  }
  setTimeout(pollStatus, STATUS_REFRESH_MS, isLive);
}

/**
 * Keeps refreshing the permissions, and the view of state machines. They have their own, slower timer,
 * because that view waits for partition leaders, and a slow response must not delay the status.
 */
async function pollSlowly() {
  if (!document.hidden) {
    await Promise.all([loadPermissions(), currentView().name === 'machine' && reloadView()]);
  }
  setTimeout(pollSlowly, SLOW_REFRESH_MS);
}

byId('filter').oninput = ({target}) => updateQuery({filter: target.value, from: 0});
byId('table').onclick = sortByHeading;
for (const id of ['lookup', 'inspect']) byId(id).onsubmit = submitSearch;
window.addEventListener('keydown', focusFilterOnSlash);
window.addEventListener('hashchange', navigate);
installChangeHandlers();

navigate();
pollStatus();
setTimeout(pollSlowly, SLOW_REFRESH_MS);
