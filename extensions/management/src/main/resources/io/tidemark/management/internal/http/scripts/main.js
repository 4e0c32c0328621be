// Starts the dashboard, handles navigation, and refreshes the page periodically. The URL's fragment
// selects the view, as in "#partition?topic=orders&partition=0", so every view can be shared.
//
// status.js shows the cluster's health, views.js loads the selected view, and changes.js handles
// the operator's changes.

import {installChangeHandlers} from './changes.js';
import {byId} from './dom.js';
import {loadPermissions} from './permissions.js';
import {loadStatus} from './status.js';
import {currentView, openView, reloadView, updateView, VIEWS} from './views.js';

const STATUS_REFRESH_MS = 400;
const MACHINE_REFRESH_MS = 2000;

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
  openView(name, query);
  loadPermissions({group: query.id ?? '', type: query.type ?? ''});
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

/** Keeps refreshing the status, and the views that are cheap to load, while the page is visible. */
async function pollStatus() {
  if (!document.hidden) {
    const {refreshesWithStatus} = VIEWS[currentView().name];
    await Promise.all([loadStatus(), refreshesWithStatus && reloadView()]);
  }
  setTimeout(pollStatus, STATUS_REFRESH_MS);
}

/**
 * Keeps refreshing the view of state machines. It has its own, slower timer, because each request
 * waits for partition leaders, and a slow response must not delay the status.
 */
async function pollMachineView() {
  if (!document.hidden && currentView().name === 'machine') await reloadView();
  setTimeout(pollMachineView, MACHINE_REFRESH_MS);
}

byId('filter').oninput = () => updateView({from: 0});
for (const id of ['lookup', 'inspect']) byId(id).onsubmit = submitSearch;
window.addEventListener('keydown', focusFilterOnSlash);
window.addEventListener('hashchange', navigate);
installChangeHandlers();

navigate();
pollStatus();
setTimeout(pollMachineView, MACHINE_REFRESH_MS);
