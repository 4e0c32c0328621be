// Builds the card that shows one node: its state, its replicas and its disk.

import {changeButton, pill} from './components.js';
import {element} from './dom.js';
import {formatNumber, formatSize, isKnown} from './format.js';

const MAX_STRIP_CELLS = 36;

/** Builds a node's card. If `isOld`, its counts are from metadata that no controller confirms. */
export function nodeCard(node, isOld) {
  return element(
    `div.card.node.${node.state}`,
    element(
      'div.spread',
      element('h2', `Node ${node.id}`),
      node.controller ? pill('INFO', 'controller') : node.voter && pill('PLAIN', 'voter'),
      node.mode !== 'ACTIVE' && pill('PLAIN', node.drained ? 'drained' : node.mode),
      pill(node.state, node.state),
    ),
    element('div.spread', element('small.name', node.address), drainButton(node)),
    element(isOld ? 'div.old' : 'div', replicaStrip(node)),
    element('div.spread', replicaCounts(node, isOld)),
    diskLine(node.disk),
    element(
      'div.spread',
      element('small', `Tidemark ${node.version} · supports feature level ${node.maxLevel}`),
    ),
  );
}

function replicaCounts({leaders, inSync, replicas, state}, isOld) {
  if (!isKnown(leaders) || !isKnown(inSync)) {
    return `The state of its ${formatNumber(replicas)} replicas is unknown`;
  }
  return [
    element('span', 'Leads ', element('b', formatNumber(leaders))),
    element(
      'span',
      element('b', formatNumber(inSync)),
      ` of ${formatNumber(replicas)} replicas in sync`,
    ),
    // A node that is down leads nothing, whatever the metadata says.
    isOld && state !== 'DOWN' && pill('WARNING', 'old'),
  ];
}

/** Creates the button that starts or cancels a node's drain, unless the node has no storage. */
function drainButton({id, mode}) {
  if (mode === 'DRAINING') return changeButton('Activate…', 'activate', {node: id});
  return mode === 'ACTIVE' && changeButton('Drain…', 'drain', {node: id});
}

/**
 * Draws a node's replicas as a row of cells: first the leaders, then the in-sync followers, and then
 * the rest. If there are many replicas, each cell stands for several.
 */
function replicaStrip({leaders, inSync, replicas}) {
  const cellCount = Math.min(replicas, MAX_STRIP_CELLS);
  const cells = Array.from({length: cellCount}, (_, index) => {
    const replicasSoFar = ((index + 1) * replicas) / cellCount;
    if (!isKnown(inSync) || replicasSoFar > inSync) return element('i.WARNING');
    return element(replicasSoFar > leaders ? 'i' : 'i.LEADER');
  });
  return element('div.strip', cells);
}

function diskLine(disk) {
  if (!disk?.sizeBytes) {
    const text = disk?.failure ? 'The disk has failed' : 'No report of the disk';
    return element('div.spread', element('small', text));
  }
  const usedRatio = (1 - disk.freeBytes / disk.sizeBytes).toFixed(2);
  return element(
    'div.spread',
    element('small', `Disk: ${formatSize(disk.freeBytes)} of ${formatSize(disk.sizeBytes)} free`),
    Object.assign(element('meter'), {
      value: usedRatio,
      low: 0.8,
      high: 0.9,
      optimum: 0,
      title: 'Used disk space',
    }),
  );
}
