// Finds out which changes the operator may make, so that the page can hide the other buttons. This
// is only a convenience, because the server authorizes every change itself.

import {request} from './api.js';

const mayRepairByType = new Map();

/** Sets classes such as "may-cluster" on the body, from which page.css decides what to show. */
export async function loadPermissions({group, type}) {
  const permissions = await request('rights', {group, type}).catch(() => ({}));
  for (const resource of ['cluster', 'group', 'machine']) {
    document.body.classList.toggle(`may-${resource}`, permissions[resource] === true);
  }
}

/**
 * Returns whether the operator may retry and discard the parked work of a state machine type. The
 * result is false until the server has responded, and the next refresh then shows the buttons.
 */
export function mayRepair(type) {
  if (!mayRepairByType.has(type)) {
    mayRepairByType.set(type, false);
    request('rights', {type}).then(
      permissions => mayRepairByType.set(type, permissions.machine),
      () => mayRepairByType.delete(type),
    );
  }
  return mayRepairByType.get(type);
}
