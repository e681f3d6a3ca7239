// Draws state.json each second. All that nodes say goes into the page as text, never as markup.

const KEPT_SAMPLES = 60;
const CHARTS = [['rate', 'Throughput', 'entries/s'], ['latency', 'Time to commit', 'ms'], ['lag', 'Largest lag', 'entries']];
const COLUMNS = ['Node', 'Role', 'Term', 'Commit', 'Applied', 'Lag', 'Log', 'Snapshot', 'Health'];

const histories = new Map(); // by group: the leader's last picture, and the samples so far
const buttons = new Map(); // by group; they stay, and the keyboard's focus with them
let groups = new Map();
let events = [];

const $ = id => document.getElementById(id);
// A 64-bit integer arrives as a string. An imported index can be too large for a Number.
const number = value => (typeof value === 'string' ? BigInt(value) : Number(value)).toLocaleString('en', {maximumFractionDigits: value < 100 ? 1 : 0});

function bytes(count) {
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(1, count)) / 10));
  return `${number(count / 1024 ** unit)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

// A screen reader says a live region again whenever it is written.
function setText(target, text, className = '') {
  if (target.textContent !== text) target.textContent = text;
  target.className = className;
}

// ---- from what the nodes say to groups

function collect(hosts) {
  const pictures = new Map();
  for (const host of hosts) {
    for (const view of host.groups) {
      pictures.set(view.group, [...(pictures.get(view.group) ?? []), {...view, node: host.node, millis: Number(host.clockMillis)}]);
    }
  }
  const ids = [...pictures.keys()].sort((a, b) => a.localeCompare(b, 'en', {numeric: true}));
  return new Map(ids.map(id => [id, judge(pictures.get(id))]));
}

function judge(views) {
  const leads = view => Number(view.role === 'LEADER');
  const best = views.toSorted((a, b) => leads(b) - leads(a) || b.term - a.term || b.commitIndex - a.commitIndex)[0];
  const leader = leads(best) ? best : null;
  const unwell = best.members.filter(member => health(member, views) !== 'serves').map(member => member.id);
  const [text, tone] = !leader ? ['no leader', 'bad'] : unwell.length ? [`${unwell.join(', ')} in trouble`, 'warn'] : ['healthy', 'good'];
  return {views, best, leader, text, tone};
}

function health(member, views) {
  const own = views.find(view => view.node === member.id);
  const seen = member.replication;
  if (seen?.transfer) return `gets a snapshot, ${bytes(seen.transfer.doneBytes)} of ${bytes(seen.transfer.totalBytes)}`;
  if (!own) return 'does not answer';
  if (member.incarnation && member.incarnation !== own.incarnation) return 'has a new data directory: replace the member';
  return own.trouble || seen?.trouble || (seen && !seen.alive ? 'not heard by the leader' : 'serves');
}

// Rates come of two pictures by one leader; without them the charts have a gap.
function sample(id, leader) {
  const history = histories.get(id) ?? {samples: []};
  const before = history.last;
  histories.set(id, history);
  if (leader && before?.millis === leader.millis) return;
  const follows = leader && before?.node === leader.node && before.term === leader.term;
  const timed = follows && leader.timedCommits - before.timedCommits;
  history.last = leader;
  history.samples = [...history.samples.slice(1 - KEPT_SAMPLES), {
    rate: follows ? 1000 * Number(BigInt(leader.commitIndex) - BigInt(before.commitIndex)) / (leader.millis - before.millis) : null,
    latency: timed ? (leader.commitNanos - before.commitNanos) / timed / 1e6 : null,
    lag: leader ? Math.max(...leader.members.map(member => Number(member.replication.lagEntries))) : null,
  }];
}

// ---- drawing

function chosen() {
  const wanted = location.hash.slice(1);
  return groups.has(wanted) ? wanted : groups.keys().next().value;
}

function drawGroups() {
  for (const [id, button] of buttons) {
    if (!groups.has(id)) buttons.delete(id) && button.remove();
  }
  [...groups].forEach(([id, group], place) => {
    if (!buttons.has(id)) {
      buttons.set(id, element('button', '', element('b', '', id), element('span', '')));
      buttons.get(id).addEventListener('click', () => location.replace(`#${id}`));
      $('groups').insertBefore(buttons.get(id), $('groups').children[place] ?? null);
    }
    const button = buttons.get(id);
    setText(button.lastChild, group.leader ? `${group.leader.node} leads, ${group.text}` : group.text, group.tone);
    button.hidden = !`${id} ${button.lastChild.textContent}`.includes($('filter').value);
    button.setAttribute('aria-current', id === chosen());
    button.tabIndex = -1;
  });
  const shown = [...$('groups').children].filter(button => !button.hidden);
  const stop = shown.find(button => button === buttons.get(chosen())) ?? shown[0];
  if (stop) stop.tabIndex = 0; // one stop of Tab for all groups; arrows go through them
}

function chart([key, title, unit], samples) {
  const values = samples.map(one => one[key]);
  const least = 1.1 * Math.max(0.9, ...values); // a round top, with room above the line
  const top = [1, 2, 5, 10].map(digit => digit * 10 ** Math.floor(Math.log10(least))).find(round => round >= least);
  const step = 100 / (KEPT_SAMPLES - 1);
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  const line = svg.appendChild(document.createElementNS(svg.namespaceURI, 'path'));
  const point = (value, i) => `${100 - (values.length - 1 - i) * step} ${100 - 100 * value / top}`;
  line.setAttribute('d', values.map((value, i) => value === null ? '' : `${i && values[i - 1] !== null ? 'L' : 'M'}${point(value, i)}h0`).join(''));
  svg.setAttribute('viewBox', '0 0 100 100');
  svg.setAttribute('preserveAspectRatio', 'none');
  svg.setAttribute('aria-hidden', true);
  const now = values.at(-1) === null ? '–' : `${number(values.at(-1))} ${unit}`;
  return element('figure', '', element('figcaption', '', title, element('b', '', now)), svg,
      element('small', 'axis', element('span', '', 'last minute'), element('span', '', `0 to ${number(top)}`)));
}

function row(member, group) {
  const own = group.views.find(view => view.node === member.id);
  const said = health(member, group.views);
  const role = member.role === 'VOTER' && own ? own.role : member.role;
  const snapshot = own?.snapshotIndex > 0 && bytes(own.snapshotBytes);
  const cells = [member.id, role.toLowerCase().replace('_', '-'), own && number(own.term), own && number(own.commitIndex), own && number(own.applied),
    member.replication && number(member.replication.lagEntries), own && bytes(own.logBytes), snapshot, said];
  return element('tr', own && own === group.leader ? 'leader' : '', ...cells.map((text, i) => {
    const cell = element('td', i === cells.length - 1 ? (said === 'serves' ? 'good' : 'bad') : i > 1 ? 'number' : '', text || '–');
    cell.dataset.heading = COLUMNS[i];
    return cell;
  }));
}

// What several nodes say within a second is one line.
function merged(id) {
  const lines = [];
  for (const event of events.filter(one => one.group === id)) {
    const same = lines.find(line => line.text === event.text && Math.abs(line.millis - event.millis) < 1000 && !line.nodes.has(event.node));
    if (same) same.nodes.add(event.node);
    else lines.push({...event, nodes: new Set([event.node])});
  }
  return lines;
}

function drawDetail(id) {
  const group = groups.get(id);
  const {best} = group;
  const refused = group.views.flatMap(view => view.refused).reduce((sum, one) => sum + Number(one.count), 0);
  const newest = group.views.map(view => view.snapshotIndex).reduce((a, b) => BigInt(a) > BigInt(b) ? a : b);
  const facts = {
    'Leader': group.leader?.node ?? '–', 'Term': number(best.term), 'May fail': best.mayFail ?? '–', 'Sessions': number(best.sessions),
    'Newest snapshot': newest > 0 ? number(newest) : '–', 'Refused calls': number(refused),
  };
  setText($('group'), id);
  setText($('health'), group.text, group.tone);
  $('facts').replaceChildren(...Object.entries(facts).map(([name, value]) => element('div', '', element('dt', '', name), element('dd', '', value))));
  $('charts').replaceChildren(...CHARTS.map(kind => chart(kind, histories.get(id).samples)));
  $('members').replaceChildren(...best.members.map(member => row(member, group)));
  $('events').replaceChildren(...merged(id).slice(0, 100).map(event => element('li', '',
      element('time', '', new Date(Number(event.millis)).toLocaleTimeString('en-GB')), ' ', element('b', '', [...event.nodes].sort().join(', ')),
      ` ${event.kind.toLowerCase()}: ${event.text}`)));
}

function draw() {
  drawGroups();
  $('detail').hidden = groups.size === 0;
  if (groups.size > 0) drawDetail(chosen());
}

function take(state) {
  const hosts = state.nodes.flatMap(node => node.host ?? []);
  groups = collect(hosts);
  events = state.events;
  groups.forEach((group, id) => sample(id, group.leader));
  [...histories.keys()].filter(id => !groups.has(id)).forEach(id => histories.delete(id));
  const healthy = [...groups.values()].filter(group => group.tone === 'good').length;
  const names = new Map([...groups.values()].flatMap(group => group.best.members).map(member => [member.address, member.id]));
  setText($('cluster'), hosts[0]?.cluster ?? '');
  setText($('summary'), `${hosts.length} of ${state.nodes.length} nodes answer, ${healthy} of ${groups.size} groups are healthy`);
  $('failures').replaceChildren(...state.nodes.filter(node => node.failure).map(node => element('li', '', `${names.get(node.address) ?? 'The node'} at ${node.address} does not answer: ${node.failure}`)));
  draw();
}

async function poll() {
  setTimeout(poll, 1000);
  if ($('pause').ariaPressed === 'true') return;
  const state = await fetch('state.json', {signal: AbortSignal.timeout(3000)}).then(answer => answer.json()).catch(() => null);
  document.body.classList.toggle('stale', !state);
  if (state) take(state);
  else setText($('summary'), 'The program that serves this page does not answer: this is its last picture.', 'bad');
}

$('headings').append(...COLUMNS.map((name, i) => element('th', i > 1 && i < COLUMNS.length - 1 ? 'number' : '', name)));
$('pause').addEventListener('click', () => {
  const paused = $('pause').ariaPressed !== 'true';
  $('pause').ariaPressed = paused;
  $('pause').textContent = paused ? 'Go on' : 'Pause';
});
$('filter').addEventListener('input', drawGroups);
$('groups').addEventListener('keydown', event => {
  const shown = [...$('groups').children].filter(button => !button.hidden);
  const next = shown[shown.indexOf(event.target) + {ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1}[event.key]];
  if (next) {
    event.preventDefault();
    next.focus();
    next.click();
  }
});
addEventListener('hashchange', draw);
poll();
