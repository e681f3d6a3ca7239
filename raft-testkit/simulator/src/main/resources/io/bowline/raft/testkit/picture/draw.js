// Draws the part of the run that is in view.
function draw() {
  const ratio = window.devicePixelRatio || 1;
  canvas.width = canvas.clientWidth * ratio;
  canvas.height = canvas.clientHeight * ratio;
  ink.setTransform(ratio, 0, 0, ratio, 0, 0);
  ink.font = FONT;
  ink.textBaseline = 'middle';
  hits = [];
  layOut();
  drawAxis();
  ink.save();
  ink.beginPath();
  ink.rect(MARGIN, 0, width() - MARGIN - 10, canvas.clientHeight);
  ink.clip();
  drawFaults();
  drawLanes();
  drawCalls();
  drawMessages();
  drawMarks();
  drawNumbers();
  drawFailure();
  ink.restore();
  drawNames();
  drawInstant();
}

function drawAxis() {
  const span = view.to - view.from;
  const step = Math.pow(10, Math.floor(Math.log10(span / 4)));
  const tick = span / step > 20 ? step * 5 : span / step > 8 ? step * 2 : step;
  ink.fillStyle = colour('faint');
  ink.strokeStyle = colour('line');
  ink.lineWidth = 1;
  ink.globalAlpha = 0.6;
  for (let t = Math.ceil(view.from / tick) * tick; t <= view.to; t += tick) {
    line(x(t), AXIS - 4, x(t), canvas.clientHeight);
  }
  ink.globalAlpha = 1;
  for (let t = Math.ceil(view.from / tick) * tick; t <= view.to; t += tick) {
    const label = (t / 1e6).toFixed(Math.max(0, 6 - Math.floor(Math.log10(tick)))) + ' s';
    if (x(t) + 5 + ink.measureText(label).width < width()) {
      ink.fillText(label, x(t) + 3, 9);
    }
  }
}

function line(x1, y1, x2, y2) {
  ink.beginPath();
  ink.moveTo(x1, y1);
  ink.lineTo(x2, y2);
  ink.stroke();
}

function drawFaults() {
  for (const fault of run.faults) {
    if (fault[3] < 0 || fault[3] >= 8) {
      continue;
    }
    const y = AXIS + fault[3] * 15;
    const left = Math.max(MARGIN, x(fault[0]));
    const right = Math.max(left + 3, Math.min(x(fault[1]), width() - 10));
    ink.globalAlpha = 0.25;
    ink.fillStyle = colour('bad');
    ink.fillRect(left, y, right - left, 13);
    ink.globalAlpha = 1;
    ink.fillStyle = colour('ink');
    ink.fillText(faultName(fault), faultSpan(fault)[0] + 3, y + 7);
    hits.push([left, y, right, y + 13, fault[2] + '\nfrom ' + seconds(fault[0]) + ' to ' + seconds(fault[1])]);
  }
}

function drawLanes() {
  for (let slot = 0; slot < run.nodes.length; slot++) {
    const lane = lanes[slot];
    if (lane) {
      ink.strokeStyle = colour('line');
      ink.setLineDash([3, 3]);
      line(MARGIN, lane.y, width(), lane.y);
      ink.setLineDash([]);
      drawRoles(slot, lane);
      drawForces(slot, lane);
    }
  }
}

/** Stretches of one role in one term, cut where the process was not up. */
function drawRoles(slot, lane) {
  const cuts = run.lives[slot].map(row => row[0]).concat(run.roles[slot].map(row => row[0]));
  cuts.push(view.from, view.to);
  const times = Array.from(new Set(cuts)).filter(t => t >= view.from && t <= view.to).sort((a, b) => a - b);
  for (let i = 0; i + 1 < times.length; i++) {
    const state = stateAt(slot, times[i]);
    if (state.up) {
      const starts = run.lives[slot].some(row => row[0] === times[i]);
      drawRole(state, lane, x(times[i]), x(times[i + 1]), starts ? 20 : 4);
    }
  }
}

function drawRole(state, lane, left, right, indent) {
  const tone = hue(state.term) + ' 65% 50%';
  const top = lane.y - lane.height / 2;
  const leader = state.role === 'LEADER';
  ink.fillStyle = 'hsl(' + tone + (leader ? ')' : ' / 0.3)');
  ink.fillRect(left, top, Math.max(1, right - left), lane.height);
  if (state.role === 'CANDIDATE') {
    hatch(left, right, top, lane.height, 'hsl(' + tone + ')', 6);
  }
  if (isPaused(state.life)) {
    hatch(left, right, top, lane.height, colour('ink'), 0);
  }
  // the longest name that fits; a part of one says nothing
  const from = Math.max(left, MARGIN) + indent;
  const room = Math.min(right, width() - 10) - from - 3;
  const roleName = state.role === 'FOLLOWER' ? '' : state.role.toLowerCase();
  const text = ['term ' + state.term + (roleName ? ', ' + roleName : ''), roleName, 'term ' + state.term, String(state.term)]
    .find(name => name && ink.measureText(name).width <= room);
  if (text) {
    if (state.role === 'CANDIDATE') { // letters on hatching are hard to read
      ink.fillStyle = colour('back');
      ink.fillRect(from - 2, top + 2, ink.measureText(text).width + 4, lane.height - 4);
    }
    ink.fillStyle = leader ? '#fff' : colour('ink');
    ink.fillText(text, from, lane.y);
  }
}

function hatch(left, right, top, height, tone, slant) {
  ink.save();
  ink.beginPath();
  ink.rect(left, top, right - left, height);
  ink.clip();
  ink.strokeStyle = tone;
  ink.lineWidth = 1.5;
  for (let at = Math.max(left, MARGIN) - height; at < Math.min(right, width()); at += 6) {
    line(at, top + height, at + slant * 2, top);
  }
  ink.restore();
}

function drawForces(slot, lane) {
  const rows = run.forces[slot];
  for (let i = Math.max(0, lastAt(rows, view.from) - 20); i < rows.length && rows[i][0] <= view.to; i++) {
    const [from, to, failed] = rows[i];
    if (inView(from, to)) {
      const left = x(from);
      const right = Math.max(left + 1, x(to));
      ink.fillStyle = failed ? colour('bad') : colour('faint');
      ink.fillRect(left, lane.y + 11, right - left, 3);
      hits.push([left, lane.y + 8, right, lane.y + 15,
        (failed ? 'fsync fails' : 'fsync') + ' on ' + names[slot] + '\n' + seconds(from) + ', ' + ((to - from) / 1000).toFixed(3) + ' ms']);
    }
  }
}

function drawCalls() {
  for (const [from, to, client, text, outcome] of run.calls) {
    const lane = lanes[client];
    if (lane && inView(from, to)) {
      const left = Math.max(MARGIN, x(from));
      const right = Math.max(left + 2, x(to));
      ink.fillStyle = outcomeColour(outcome);
      ink.globalAlpha = 0.75;
      ink.fillRect(left, lane.y - 4, right - left, 8);
      ink.globalAlpha = 1;
      hits.push([left, lane.y - 5, right, lane.y + 5, text + '\n' + outcome + '\n' + seconds(from) + ' to ' + seconds(to)]);
    }
  }
}

function outcomeColour(outcome) {
  return /^committed/i.test(outcome) ? colour('good')
    : /^(not|refused)/i.test(outcome) ? colour('bad') : colour('doubt');
}

/** Arrows; where there are too many to be told apart, every k-th one. */
function drawMessages() {
  const some = [];
  for (let i = 0; i < run.messages.length; i++) {
    const [sent, from, to, type, end] = run.messages[i];
    if ((isClient(from) || isClient(to) ? shown.clients : shown.types[type]) && lanes[from] && lanes[to] && inView(sent, end === null ? run.end : end)) {
      some.push(i);
    }
  }
  const step = Math.max(1, Math.ceil(some.length / MOST_ARROWS));
  document.getElementById('thinned').textContent =
    step > 1 ? 'of ' + some.length + ' messages every ' + step + 'th is drawn: zoom in' : '';
  const alpha = some.length / step > 800 ? 0.55 : 0.9;
  for (let i = 0; i < some.length; i += step) {
    const [, from, to] = run.messages[some[i]];
    ink.globalAlpha = isClient(from) || isClient(to) ? alpha * 0.45 : alpha; // what the nodes say stands out
    drawMessage(run.messages[some[i]]);
  }
  ink.globalAlpha = 1;
}

function drawMessage(message) {
  const [sent, from, to, type, end, lost, text] = message;
  const down = lanes[to].y > lanes[from].y ? 1 : -1;
  const x1 = x(sent);
  const y1 = lanes[from].y + down * lanes[from].height / 2;
  let x2 = end === null ? x(sent) + 26 : x(end);
  let y2 = lanes[to].y - down * lanes[to].height / 2;
  ink.strokeStyle = ink.fillStyle = typeColour(type);
  ink.lineWidth = message === marked ? 3 : 1.1;
  if (lost) { // it ends on its way
    x2 = x1 + Math.max(6, (x2 - x1) * 0.6);
    y2 = y1 + (y2 - y1) * 0.6;
    ink.setLineDash([4, 3]);
  }
  if (end === null) { // still under way: only its beginning is known
    y2 = y1 + down * 22;
    ink.setLineDash([1, 3]);
  }
  line(x1, y1, x2, y2);
  ink.setLineDash([]);
  if (lost) {
    ink.strokeStyle = colour('bad');
    ink.lineWidth = 1.5;
    line(x2 - 3, y2 - 3, x2 + 3, y2 + 3);
    line(x2 - 3, y2 + 3, x2 + 3, y2 - 3);
  } else if (end !== null) {
    arrowHead(x1, y1, x2, y2);
  }
  const how = end === null ? '\non its way when the run ended' : lost ? '\nlost: ' + lost : '\n' + ((end - sent) / 1000).toFixed(3) + ' ms';
  message.line = [x1, y1, x2, y2];
  hits.push([x1, y1, x2, y2, (numbers.has(message) ? numbers.get(message) + ': ' : '') + names[from] + ' to ' + names[to] + '\n' + text + '\nsent ' + seconds(sent) + how, true]);
}

/** A number stands on its arrow, where no other one stands. */
function drawNumbers() {
  const taken = [];
  ink.font = 'bold 10px system-ui, "DejaVu Sans", sans-serif';
  ink.textAlign = 'center';
  for (const message of numbered) {
    const [sent, , , type, end] = message;
    if (!message.line || !shown.types[type] || !inView(sent, end === null ? run.end : end)) {
      continue;
    }
    const [x1, y1, x2, y2] = message.line;
    const parts = end === null ? [1.3, 0.5] : [0.2, 0.3, 0.12, 0.4, 0.5, 0.6, 0.7, 0.8];
    const free = parts
      .map(part => [x1 + (x2 - x1) * part, y1 + (y2 - y1) * part])
      .find(([px, py]) => px > MARGIN + 8 && px < width() - 16 && taken.every(([ox, oy]) => Math.hypot(ox - px, oy - py) > 17));
    if (free) {
      taken.push(free);
      ink.fillStyle = typeColour(type);
      ink.beginPath();
      ink.arc(free[0], free[1], message === marked ? 10 : 8, 0, 2 * Math.PI);
      ink.fill();
      ink.fillStyle = colour('back');
      ink.fillText(String(numbers.get(message)), free[0], free[1] + 0.5);
    }
  }
  ink.textAlign = 'left';
  ink.font = FONT;
}

function arrowHead(x1, y1, x2, y2) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  ink.beginPath();
  ink.moveTo(x2, y2);
  ink.lineTo(x2 - 7 * Math.cos(angle - 0.35), y2 - 7 * Math.sin(angle - 0.35));
  ink.lineTo(x2 - 7 * Math.cos(angle + 0.35), y2 - 7 * Math.sin(angle + 0.35));
  ink.fill();
}

/** Commits, starts and ends, on top of all else. */
function drawMarks() {
  for (let slot = 0; slot < run.nodes.length; slot++) {
    const lane = lanes[slot];
    if (!lane) {
      continue;
    }
    let last = -100;
    for (const [time, index] of run.commits[slot]) {
      if (inView(time, time) && x(time) - last > 5) {
        last = x(time);
        triangle(last, lane.y - 8);
        hits.push([last - 4, lane.y - 16, last + 4, lane.y - 6, names[slot] + ' commits ' + index + '\n' + seconds(time)]);
      }
    }
    for (const [time, what] of run.lives[slot]) {
      if (inView(time, time)) {
        ink.fillStyle = isUp(what) ? colour('good') : colour('bad');
        ink.font = 'bold 15px system-ui, "DejaVu Sans", sans-serif';
        ink.fillText(isPaused(what) ? '\u2016' : isUp(what) ? '\u21bb' : '\u2717', x(time) + (isUp(what) ? 3 : -7), lane.y);
        ink.font = FONT;
        hits.push([x(time) - 7, lane.y - 8, x(time) + 9, lane.y + 8, names[slot] + ': ' + what + '\n' + seconds(time)]);
      }
    }
  }
}

function triangle(at, y) {
  ink.fillStyle = colour('ink');
  ink.beginPath();
  ink.moveTo(at, y - 7);
  ink.lineTo(at - 3.5, y);
  ink.lineTo(at + 3.5, y);
  ink.fill();
}

function drawFailure() {
  if (run.failure) {
    ink.strokeStyle = ink.fillStyle = colour('bad');
    ink.lineWidth = 2;
    line(x(run.failure.at), AXIS, x(run.failure.at), canvas.clientHeight);
    const text = run.failure.check;
    const room = ink.measureText(text).width + 8;
    const left = x(run.failure.at) + room > width() - 12 ? x(run.failure.at) - room - 2 : x(run.failure.at) + 2;
    ink.fillRect(left, canvas.clientHeight - 18, room, 16);
    ink.fillStyle = colour('back');
    ink.fillText(text, left + 4, canvas.clientHeight - 10);
  }
}

/** At the left: each node, and what it was at the chosen instant. */
function drawNames() {
  for (let slot = 0; slot < slots; slot++) {
    const lane = lanes[slot];
    if (lane && isClient(slot)) {
      ink.fillStyle = colour('faint');
      ink.fillText(names[slot], 10, lane.y);
    } else if (lane) {
      drawState(slot, lane);
    }
  }
  ink.fillStyle = colour('faint');
  ink.fillText('at ' + seconds(view.now), 10, 9);
  if (faultRows > 0) {
    ink.fillText('faults', 10, AXIS + 7);
  }
  if (clientsLeftOut > 0) {
    ink.fillText('and ' + clientsLeftOut + ' more clients', 10, canvas.clientHeight - 22 - CLIENT_LANE / 2);
  }
}

function drawState(slot, lane) {
  const s = stateAt(slot, view.now);
  const lines = [s.up ? s.role.toLowerCase() + ', term ' + s.term : s.life];
  lines.push('log ' + s.log + ', durable ' + s.durable, 'commit ' + s.commit + ', applied ' + s.applied);
  const fitting = lines.slice(0, Math.max(0, Math.min(3, Math.floor((lane.step - 16) / 13))));
  const top = lane.y - fitting.length * 6.5;
  ink.fillStyle = colour('ink');
  ink.font = 'bold 13px system-ui, "DejaVu Sans", sans-serif';
  ink.fillText(names[slot], 10, top);
  ink.font = FONT;
  ink.fillStyle = colour('faint');
  fitting.forEach((text, i) => ink.fillText(text, 10, top + 14 + 13 * i));
}

function drawInstant() {
  if (inView(view.now, view.now)) {
    ink.strokeStyle = colour('ink');
    ink.lineWidth = 1;
    line(x(view.now), AXIS - 8, x(view.now), canvas.clientHeight);
  }
}
