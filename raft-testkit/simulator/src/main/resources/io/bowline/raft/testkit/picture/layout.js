// What is in view, and where it lies.
const canvas = document.getElementById('view');
const ink = canvas.getContext('2d');
const MARGIN = 176;
const CLIENT_LANE = 18;
const AXIS = 22;
const MOST_ARROWS = 4000;
const view = { from: run.begin, to: run.end, now: run.end };
const shown = { clients: true, types: run.types.map((_, type) => !isGreeting(type)) };
const FONT = '11px system-ui, "DejaVu Sans", sans-serif';
let lanes = [];
let hits = [];
let faultRows = 0;
let clientsLeftOut = 0;
let marked = null;

function x(time) {
  return MARGIN + ((time - view.from) / (view.to - view.from)) * (width() - MARGIN - 10);
}

function timeAt(px) {
  return view.from + ((px - MARGIN) / (width() - MARGIN - 10)) * (view.to - view.from);
}

function width() {
  return canvas.clientWidth;
}

function inView(from, to) {
  return to >= view.from && from <= view.to;
}

/** Where each lane lies: nodes share the height; clients have a fifth of it, and only the busy ones. */
function layOut() {
  const top = AXIS + stackFaults() * 15 + 4;
  const clients = shown.clients ? clientsInView() : [];
  const most = Math.max(1, Math.floor((canvas.clientHeight - top) / 5 / CLIENT_LANE));
  clientsLeftOut = Math.max(0, clients.length - most);
  const kept = clients.slice(0, most).sort((a, b) => a - b);
  const below = (kept.length + (clientsLeftOut > 0 ? 1 : 0)) * CLIENT_LANE + 22;
  const step = (canvas.clientHeight - top - below) / run.nodes.length;
  lanes = new Array(slots).fill(null);
  run.nodes.forEach((_, slot) => { lanes[slot] = { y: top + step * (slot + 0.5), height: 18, step }; });
  kept.forEach((slot, i) => {
    lanes[slot] = { y: top + step * run.nodes.length + CLIENT_LANE * (i + 0.5), height: 8 };
  });
}

/** Those whose calls are in view, the one that was heard last first. */
function clientsInView() {
  const heard = new Map();
  for (const [from, to, client] of run.calls) {
    if (inView(from, to)) {
      heard.set(client, Math.max(heard.get(client) || 0, Math.min(to, view.to)));
    }
  }
  for (const [sent, from, to, , end] of run.messages) {
    const client = Math.max(from, to);
    if (isClient(client) && inView(sent, end === null ? run.end : end)) {
      heard.set(client, Math.max(heard.get(client) || 0, sent));
    }
  }
  return Array.from(heard.keys()).sort((a, b) => heard.get(b) - heard.get(a));
}

/** Faults lie below one another where they, or their names, would overlap. */
function stackFaults() {
  const ends = [];
  ink.font = FONT;
  for (const fault of run.faults) {
    fault[3] = -1;
    if (inView(fault[0], fault[1])) {
      const [left, right] = faultSpan(fault);
      let row = ends.findIndex(end => end <= left);
      row = row < 0 ? ends.length : row;
      ends[row] = right + 6;
      fault[3] = row;
    }
  }
  faultRows = Math.min(8, ends.length);
  return faultRows;
}

/** From where to where its band or its name reaches; a name that would leave the diagram is moved. */
function faultSpan(fault) {
  const room = ink.measureText(faultName(fault)).width + 6;
  const band = Math.max(MARGIN, x(fault[0]));
  const left = Math.max(MARGIN, Math.min(band, width() - 10 - room));
  return [left, Math.max(left + room, Math.min(x(fault[1]), width() - 10))];
}

function faultName(fault) {
  return fault[2].replace(/\d+\.\d{4,}(E-?\d+)?/g, n => String(Number(Number(n).toPrecision(3))));
}
