// Remembers where the other nodes serve their dashboards, because the page needs these addresses
// exactly when its own node can no longer be asked for them.

import {element} from './dom.js';

/** The last address that each other node has reported, by node ID. */
let addresses = new Map();

export function rememberDashboards({nodes, reportedBy}) {
  addresses = new Map(
    nodes
      .filter(node => node.id !== reportedBy)
      .map(node => [node.id, node.dashboard ?? addresses.get(node.id)])
      // Another scheme, such as "javascript:", would let a node's report run code in this page.
      .filter(([, address]) => /^https?:\/\//.test(address)),
  );
}

/** Creates a sentence with links that open the current view on the other nodes. */
export function otherDashboards() {
  if (addresses.size === 0) return 'No other node has reported a dashboard.';
  const links = [...addresses].flatMap(([id, address], index) => [
    index > 0 && ', ',
    Object.assign(element('a', `node ${id}`), {href: address + location.hash, title: address}),
  ]);
  const losesTls =
    location.protocol === 'https:' && [...addresses.values()].some(it => it.startsWith('http:'));
  return element(
    'span',
    'Open the dashboard of ',
    links,
    losesTls ? ". These are the nodes' own addresses, which have no TLS." : '.',
  );
}
