// Finds out which changes the operator may make, so that the page can hide the other buttons. This
// is only a convenience, because the server authorizes every change itself.

import {request} from './api.js';
import {currentView, isCurrent} from './view.js';

/** Sets classes such as "may-cluster" on the body, from which page.css decides what to show. */
export async function loadPermissions() {
  const view = currentView();
  const {id: group = '', type = ''} = view.query;
  const permissions = await request('rights', {group, type}).catch(() => ({}));
  if (!isCurrent(view)) return;
  for (const resource of ['cluster', 'group', 'machine']) {
    document.body.classList.toggle(`may-${resource}`, permissions[resource] === true);
  }
}
