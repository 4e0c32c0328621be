// Answers of the API as elements.

const STRIP_CELLS = 36;

function showHeadline(tone, summary, detail) {
  byId('glance').className = `card ${tone}`;
  show('sign', tone === 'GOOD' ? '✓' : '!');
  show('summary', summary);
  show('counts', detail);
  document.title = `${summary} · Tidemark`;
}

const eventItem = ({severity, timeMs, text}) => el(`li.${severity}`, el('time', time(timeMs)), text);

function problemItem({severity, summary, text, advice, work}) {
  if (!work) return el('li', pill(severity, severity), el('div', el('b', text), el('p.muted', advice)));
  const details = text.slice(summary.length);
  const subject = {type: work.type, cause: work.cause};
  return el('li', pill(severity, severity),
    el('div', el('b', summary), details, el('p.muted.advice', advice)),
    el('span.repair', link('Show', 'machine', subject), mayRepair(work.type) && [
      changeButton('Retry all', 'retryAll', subject), changeButton('Discard all…', 'discardAll', {...subject, text})]));
}

function showStatus({healthy, summary, problems, reportedBy, featureLevel, counts, nodes, events, failovers, machines, projections}) {
  const worst = problems.some(it => it.severity === 'CRITICAL') ? 'CRITICAL' : 'WARNING';
  showHeadline(healthy ? 'GOOD' : worst, summary,
    `${number(counts.offline)} offline · ${number(counts.underMinIsr)} under min ISR · ${number(counts.underReplicated)} under-replicated`);
  show('source', `Live from node ${reportedBy} · feature level ${featureLevel} · ${time(Date.now())}`);
  show('problems', problems.map(problemItem));
  show('nodes', nodes.map(nodeCard));
  show('events', events.map(eventItem));
  show('type-names', machines.map(it => el('option', it.type)));
  show('types', table(['Type', 'State machines', 'In memory', 'Timers', 'Pending', 'Parked', 'Partitions led', 'Replicas loaded'], machines.map(it => [
    link(it.type, 'machine', {type: it.type}), number(it.machines), number(it.inMemory), number(it.timers),
    number(it.pending), it.parked > 0 ? pill('WARNING', number(it.parked)) : '0',
    pill(it.led < it.partitions ? 'CRITICAL' : 'GOOD', `${it.led} of ${it.partitions}`),
    pill(it.loaded < it.replicas ? 'WARNING' : 'GOOD', `${it.loaded} of ${it.replicas}`)])));
  show('projection-lags', table(['Projection', 'Lag', 'Oldest unprocessed event', 'Progress'], projections.map(it => [
    it.name, number(it.lag), it.lagMs > 0 ? `${duration(it.lagMs)} ago` : '–', projectionProgress(it)])));
  show('failovers', table(['Time', 'Fenced', 'Reason', 'Decided by', 'Entities were unavailable for'], failovers.map(it => [
    time(it.timeMs), `Node ${it.node}`, it.silent ? 'Its session timed out' : 'Its process exited',
    it.controller < 0 ? '–' : `Node ${it.controller}`, `${number(it.downtimeMs)} ms`])));
}

function projectionProgress({lag, paused, failing, failure}) {
  if (failing > 0) return [pill('WARNING', `${number(failing)} failing`), ' ', failure ?? ''];
  if (paused > 0) return pill('PLAIN', `${number(paused)} paused`);
  return lag < 0 ? pill('PLAIN', 'unknown') : progress({lag, stalledMs: 0});
}

function showBackup(backup) {
  show('backup', Boolean(backup) && [
    el('span.muted', backup.lastCompleteMs ? `Last backup: ${time(backup.lastCompleteMs)}, ${duration(backup.ageMs)} ago` : 'No backup yet'),
    changeButton('Back up now', 'backup')]);
}

function drainButton({id, mode}) {
  if (mode === 'DRAINING') return changeButton('Activate…', 'activate', {node: id});
  return mode === 'ACTIVE' && changeButton('Drain…', 'drain', {node: id});
}

function nodeCard(node) {
  return el(`div.card.node.${node.state}`,
    el('div.spread',
      el('h2', `Node ${node.id} `, el('small', node.address)),
      node.controller ? pill('INFO', 'controller') : node.voter && pill('PLAIN', 'voter'),
      node.mode !== 'ACTIVE' && pill('PLAIN', node.mode.replace('_', ' ')),
      pill(node.state, node.state)),
    replicaStrip(node),
    el('div.spread',
      el('span', 'Leads ', el('b', number(node.leaders))),
      el('span', el('b', number(node.inSync)), ` of ${number(node.replicas)} replicas in sync`),
      drainButton(node)),
    diskLine(node.disk),
    el('div.spread', el('small', `Tidemark ${node.version} · supports feature level ${node.maxLevel}`)));
}

/** A cell for each replica, or for each share of many. */
function replicaStrip({leaders, inSync, replicas}) {
  const length = Math.min(replicas, STRIP_CELLS);
  return el('div.strip', Array.from({length}, (_, index) => {
    const upTo = (index + 1) * replicas / length;
    if (upTo > inSync) return el('i.WARNING');
    return el(upTo > leaders ? 'i' : 'i.LEADER');
  }));
}

function diskLine(disk) {
  if (!disk?.sizeBytes) return el('div.spread', el('small', disk?.failure ? 'The disk has failed' : 'No report of the disk'));
  const used = (1 - disk.freeBytes / disk.sizeBytes).toFixed(2);
  return el('div.spread',
    el('small', `Disk: ${size(disk.freeBytes)} of ${size(disk.sizeBytes)} free`),
    Object.assign(el('meter'), {value: used, low: 0.8, high: 0.9, optimum: 0, title: 'Used disk space'}));
}

function roleOf(replica, leader) {
  if (replica.failed) return ['CRITICAL', 'log failed'];
  if (replica.node === leader) return ['LEADER', 'leader'];
  if (replica.inSync) return ['INFO', 'in sync'];
  if (replica.joining) return ['PLAIN', 'moving here'];
  return replica.endOffset < 0 ? ['CRITICAL', 'offline'] : ['WARNING', 'behind'];
}

function replicaChip(replica, leader) {
  const [tone, role] = roleOf(replica, leader);
  return el(`div.replica.${tone}`,
    el('div.spread', el('span', `Node ${replica.node}`), el('b', role)),
    el('div.spread',
      el('small', `${number(replica.endOffset)} / ${number(replica.highWatermark)}`),
      replica.node !== leader && el('small', `lag ${number(replica.lag)}`)));
}

const partitionLink = ({topic, partition}, view, more) => link(`${topic}-${partition}`, view, {topic, partition, ...more});

function progress({lag, stalledMs}) {
  if (stalledMs > 0) return pill('WARNING', `no commit for ${duration(stalledMs)}`);
  return lag > 0 ? pill('INFO', 'behind') : pill('GOOD', 'up to date');
}

function retention({compacted, retentionBytes, retentionMs}) {
  const limits = [retentionMs >= 0 && duration(retentionMs), retentionBytes >= 0 && `${size(retentionBytes)} per partition`].filter(Boolean);
  return [compacted && 'compacted', limits.join(' or ')].filter(Boolean).join(', ') || 'unlimited';
}

const settingsTable = ({own, all}) => table(['Setting', 'Value', 'Source'], Object.entries(all).map(([name, value]) =>
  [name, el('code', value), Object.hasOwn(own, name) ? pill('INFO', 'set for this topic') : el('span.muted', 'default')]));

const TABLES = {
  topics: {
    headings: ['Topic', 'Partitions', 'Replicas', 'Size', 'Offsets', 'Retention', 'Own settings'],
    cells: row => [
      [link(row.name, 'topic', {id: row.name}), ' ', row.internal && pill('PLAIN', 'internal')],
      number(row.partitions), row.replicas, size(row.bytes), link(number(row.offsets), 'records', {topic: row.name}),
      row.settings ? retention(row.settings) : '–',
      Object.entries(row.settings?.own ?? {}).map(([name, value]) => el('code', `${name} = ${value}`))],
  },
  partitions: {
    headings: ['Partition', 'Epoch', 'Replicas: log end / high watermark'],
    cells: row => [
      [partitionLink(row, 'partition'), ' ', row.leader < 0 && pill('CRITICAL', 'no leader')],
      row.epoch,
      el('div.replicas', row.replicas.map(it => replicaChip(it, row.leader)))],
  },
  groups: {
    headings: ['Group', 'Members', 'Lag', 'Progress', 'Coordinator'],
    cells: row => [link(row.id, 'group', {id: row.id}), row.members, number(row.lag), progress(row), `Node ${row.coordinator}`],
  },
  group: {
    headings: ['Partition', 'Member', 'Committed', 'High watermark', 'Lag', 'Progress'],
    cells: row => [
      partitionLink(row, 'records', {offset: Math.max(0, row.committed)}),
      row.member ?? '–', number(row.committed), number(row.highWatermark), number(row.lag), progress(row)],
  },
};

const recordTable = records => table(['Partition', 'Offset', 'Time', 'Key', 'Value and headers'], records.map(it => [
  it.partition, number(it.offset), el('time', date(it.timeMs)), el('code', it.key ?? '–'),
  [el('code', it.value ?? '–'), ...it.headers.map(header => el('code.muted', header))]]));

