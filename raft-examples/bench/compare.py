"""Measures clusters in turn and judges their ratios; see compare.sh, which builds them and starts this."""
import math
import os
import shutil
import statistics
import subprocess
import sys

work, commits = sys.argv[1], sys.argv[2:]
rounds, most = int(os.environ.get('ROUNDS', 5)), int(os.environ.get('MOST', 15))
least, width = float(os.environ.get('LEAST', 0.95)), float(os.environ.get('WIDTH', 0.15))
windows, seconds = int(os.environ.get('WINDOWS', 6)), float(os.environ.get('SECONDS_EACH', 1))
prewarm = float(os.environ.get('PREWARM', 60))
cells = os.environ.get('CELLS', ' '.join(
    ['WRITE:32:1', 'WRITE:32:64', 'WRITE:32:1024', 'READ:32:1', 'READ:32:64', 'READ:32:1024',
     'WRITE:1024:1', 'WRITE:1024:64', 'WRITE:1024:1024'])).split()

# quantiles of Student's t, two-sided 95 %, for 1 to 20 degrees of freedom
T = [12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23,
     2.20, 2.18, 2.16, 2.14, 2.13, 2.12, 2.11, 2.10, 2.09, 2.09]


class Cluster:
    """A process that keeps a cluster up and measures a window when it is asked."""

    def __init__(self, name):
        path = open(f'{work}/{name}.cp').read().strip()
        self.name = name
        self.process = subprocess.Popen(
            ['java', '-Xmx2g', '-cp', path, 'io.bowline.raft.examples.bench.InTurn', f'{work}/{name}-data'],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=open(f'{work}/{name}.log', 'w'), text=True)
        self.answer('ready')

    def ask(self, cell, span):
        self.process.stdin.write(f'{cell.replace(":", " ")} {span}\n')
        self.process.stdin.flush()

    def answer(self, wanted=None):
        line = self.process.stdout.readline().strip()
        if not line or wanted and line != wanted:
            sys.exit(f'the cluster of {self.name} has ended: {work}/{self.name}.log')
        return line

    def measure(self, cell):
        self.ask(cell, seconds)
        return float(self.answer())

    def end(self):
        self.process.stdin.close()
        self.process.wait()
        shutil.rmtree(f'{work}/{self.name}-data', ignore_errors=True)


def interval(logs):
    """Of the ratio: mean, and the ends of its 95 % interval."""
    mean = statistics.mean(logs)
    if len(logs) < 2:
        return math.exp(mean), 0.0, math.inf
    half = T[min(len(logs) - 1, 20) - 1] * statistics.stdev(logs) / math.sqrt(len(logs))
    return math.exp(mean), math.exp(mean - half), math.exp(mean + half)


def is_wide(logs):
    _, low, high = interval(logs)
    return high - low > width


def logs_of(cell, commit):
    """Of each round: this checkout's rate by that commit's."""
    return [math.log(rate['this'] / rate[commit]) for rate in rates[cell]]


def start():
    """All clusters, anew and warm: until then, compilers take more of the machine than they do."""
    clusters = [Cluster(name) for name in (*commits, 'this')]
    for cell, share in (('WRITE:32:64', 0.4), ('READ:32:256', 0.2), ('WRITE:1024:256', 0.4),
                        *((cell, 0.1) for cell in cells)):
        for cluster in clusters:
            cluster.ask(cell, prewarm * share * len(clusters))
        for cluster in clusters:
            cluster.answer()
    return clusters


rates = {cell: [] for cell in cells}
for round in range(1, most + 1):
    wanted = [cell for cell in cells
              if round <= rounds or any(is_wide(logs_of(cell, commit)) for commit in commits)]
    if not wanted:
        break
    print(f'round {round}: {len(wanted)} cells', file=sys.stderr)
    clusters = start()  # anew: each start of a JVM compiles otherwise, and is up to a tenth faster or slower
    for cell in wanted:
        # there and back: what drifts evenly cancels; what disturbs single windows does not move the median
        found = {cluster.name: [] for cluster in clusters}
        for window in range(windows):
            for cluster in clusters if (round + window) % 2 else reversed(clusters):
                found[cluster.name].append(cluster.measure(cell))
        rates[cell].append({name: statistics.median(each) for name, each in found.items()})
        for name, rate in rates[cell][-1].items():
            if not rate:
                sys.exit(f'the cluster of {name} serves nothing in {cell}; is the disk full? See {work}/{name}-data/*.log')
        print(f'  {cell} ' + ' '.join(f'{math.exp(logs_of(cell, commit)[-1]):.2f}' for commit in commits),
              file=sys.stderr, flush=True)
    for cluster in clusters:
        cluster.end()

slower = []
for commit in commits:
    print(f'| cell | rounds | {commit[:9]} ops/s | this ops/s | ratio | 95 % interval |')
    print('|---|---|---|---|---|---|')
    for cell in cells:
        logs = logs_of(cell, commit)
        mean, low, high = interval(logs)
        operation, payload, outstanding = cell.split(':')
        name = f'{operation.lower()} {payload} B x {outstanding}'
        old, new = (statistics.median(rate[of] for rate in rates[cell]) for of in (commit, 'this'))
        wide = ', wide' if is_wide(logs) else ''
        print(f'| {name} | {len(logs)} | {old:,.0f} | {new:,.0f} | {mean:.3f} | {low:.3f} to {high:.3f}{wide} |')
        if high < least:
            slower.append(f'{name} than {commit[:9]}')
    print()
print('slower: ' + ', '.join(slower) if slower else f'no cell is slower than {least} beyond doubt')
sys.exit(1 if slower else 0)
