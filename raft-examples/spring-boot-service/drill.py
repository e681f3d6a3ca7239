#!/usr/bin/env python3
"""Leads three processes of the Boot service from health through trouble, under Prometheus; takes eight minutes.

Each rule of docs/operations/alerts.yml must be silent in health and fire in its trouble. The lines that the nodes print
go to target/drill/log.md. Exit code 1 if a step fails.
Needs Linux, prometheus, promtool, strace, the right to trace a process, and the service's jar, which this builds:
  mvn -q -pl raft-examples/spring-boot-service -am package -DskipTests
"""
import json
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

HERE = Path(__file__).resolve().parent
OPERATIONS = HERE.parent.parent / 'docs' / 'operations'
WORK = HERE / 'target' / 'drill'
JAR = HERE / 'target' / 'raft-examples-spring-boot-service-0.1.0-SNAPSHOT-all.jar'
PROMETHEUS = '127.0.0.1:9390'
RULES = re.findall(r'alert: (\w+)', (OPERATIONS / 'alerts.yml').read_text())
began = time.monotonic()
children = []
situations = []


def say(text):
    print(f'{time.monotonic() - began:4.0f} s  {text}', flush=True)


def spawn(command, log):
    children.append(subprocess.Popen(command, cwd=WORK, stdout=open(WORK / log, 'a'), stderr=subprocess.STDOUT))
    return children[-1]


def http(url, method='GET'):
    """Status and body; 0 if nobody answers."""
    try:
        with urllib.request.urlopen(urllib.request.Request(f'http://{url}', method=method), timeout=3) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()
    except OSError:
        return 0, ''


def until(what, find, seconds=180):
    end = time.monotonic() + seconds
    while not (found := find()):
        if time.monotonic() > end:
            sys.exit(f'not within {seconds} s: {what}; see {WORK}')
        time.sleep(0.25)
    return found


class Node:
    def __init__(self, number):
        self.id = f'n{number}'
        self.http = f'127.0.0.1:{8300 + number}'
        self.log = WORK / f'{self.id}.log'
        self.process = None
        self.mark = 0

    def start(self, how, *more):
        self.process = spawn(
            ['java', '-XX:TieredStopAtLevel=1', '-jar', JAR, f'--bowline.node={self.id}', f'--bowline.start={how}',
             f'--bowline.directory=data/{self.id}', f'--server.port={self.http.split(":")[1]}',
             '--logging.pattern.console=%level %msg%n', '--logging.level.root=OFF', '--logging.level.io.bowline.raft=INFO',
             *more], self.log.name)

    def stop(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        self.process.wait()

    def serves(self):
        return http(f'{self.http}/actuator/health/readiness')[0] == 200

    def leads(self):
        return re.search(r'(?m)^bowline_leading\{.*\} 1', http(f'{self.http}/actuator/prometheus')[1])

    def says(self, pattern):
        """The first such line since the last situation."""
        def find():
            return next((line for line in self.log.read_text()[self.mark:].splitlines() if re.search(pattern, line)), None)
        return until(f'{self.id} says {pattern}', find)

    def disk(self, fault):
        """Until the process that is returned ends, each fdatasync has that fault."""
        return spawn(['strace', '-f', '-qq', '-o', '/dev/null', '-e', 'trace=fdatasync', '-e', f'inject=fdatasync:{fault}',
                      '-p', str(self.process.pid)], 'strace.log')


nodes = [Node(number) for number in (1, 2, 3)]


def seen(situation, *lines):
    situations.append((situation, lines))
    say(situation)
    forget()


def forget():
    for node in nodes:
        node.mark = len(node.log.read_text())


def roles():
    """The leader and the two others, once all serve."""
    until('all serve', lambda: all(node.serves() for node in nodes))
    leader = until('a leader', lambda: next((node for node in nodes if node.leads()), None))
    return leader, *(node for node in nodes if node is not leader)


def query(expression):
    status, body = http(f'{PROMETHEUS}/api/v1/query?query={urllib.parse.quote(expression)}')
    if status not in (0, 200, 503):
        sys.exit(f'{expression}: {body}')
    return json.loads(body)['data']['result'] if status == 200 else []


def fires(rule):
    alert = until(f'{rule} fires', lambda: query(f'ALERTS{{alertname="{rule}",alertstate="firing"}}'))[0]['metric']
    say(f'{rule} fires: ' + ' '.join(f'{key}={alert[key]}' for key in ('group', 'node', 'peer') if key in alert))


def load(node):
    """Some thirty writes and as many reads a second."""
    while True:
        http(f'{node.http}/visits/ada', 'POST')
        http(f'{node.http}/visits/ada')
        time.sleep(0.025)


def begin():
    (WORK / 'prometheus.yml').write_text(json.dumps({
        'global': {'scrape_interval': '2s', 'evaluation_interval': '2s'},
        'rule_files': [str(OPERATIONS / 'alerts.yml')],
        'scrape_configs': [{'job_name': 'visits', 'metrics_path': '/actuator/prometheus',
                            'static_configs': [{'targets': [node.http for node in nodes]}]}]}))
    subprocess.run(['promtool', 'check', 'config', WORK / 'prometheus.yml'], check=True)
    nodes[0].start('bootstrap')
    waits = nodes[0].says('bootstrap not complete')
    for node in nodes[1:]:
        node.start('bootstrap')
    leader, _, _ = roles()
    seen('a group is founded', waits, nodes[0].says('bootstrap is complete'), nodes[0].says(': started'), leader.says('role=LEADER'))
    spawn(['prometheus', '--config.file=prometheus.yml', f'--web.listen-address={PROMETHEUS}'], 'prometheus.log')
    for node in nodes:
        threading.Thread(target=load, args=[node], daemon=True).start()


def health():
    time.sleep(75)  # longer than any rule waits
    groups = json.loads(http(f'{PROMETHEUS}/api/v1/rules')[1])['data']['groups']
    evaluated = [rule['name'] for group in groups for rule in group['rules'] if rule['health'] == 'ok']
    if evaluated != RULES or query('max_over_time(ALERTS{alertstate="firing"}[5m])'):
        sys.exit(f'in health a rule fires, or is not evaluated: {groups}')
    say(f'in health none of the {len(RULES)} rules fires')
    leader, _, _ = roles()
    say(f'{leader.http}/actuator/health: ' + http(f'{leader.http}/actuator/health')[1])
    page = ''.join(line for line in http(f'{leader.http}/actuator/prometheus')[1].splitlines(True) if 'bowline_' in line)
    (WORK / 'metrics.txt').write_text(page)
    subprocess.run(['promtool', 'check', 'metrics'], input=page, text=True, check=True)
    say(f'promtool finds no fault in {len(page.splitlines())} lines of {leader.http}/actuator/prometheus')


def lost_nodes():
    leader, first, second = roles()
    first.stop()
    seen('a follower is killed', leader.says('peer gone'))
    fires('BowlineMemberMissing')
    fires('BowlinePeerLags')
    second.stop()
    seen('the other one, too', leader.says('role=FOLLOWER'), leader.says('no leader for'))
    fires('BowlineNoLeader')
    say(f'{leader.http}/actuator/health/readiness: %d %s' % http(f'{leader.http}/actuator/health/readiness'))
    first.start('resume')
    second.start('resume')
    roles()
    seen('they are started again', first.says(': resumed'), leader.says(f'peer is back.*{first.id}'))


def bad_disk():
    _, node, _ = roles()
    slow = node.disk('delay_enter=1500000')
    seen('a disk stalls', node.says('not serving'))
    fires('BowlineSlowDisk')
    slow.terminate()
    slow.wait()
    _, node, _ = roles()
    node.disk('error=EIO')
    seen('a write to the disk fails', node.says('node halted'))
    say(f'{node.http}/actuator/health/readiness: %d %s' % http(f'{node.http}/actuator/health/readiness'))
    node.stop()
    node.start('resume')


def changing_leaders():
    for pause in range(12):
        leader, *others = roles()
        forget()
        leader.process.send_signal(signal.SIGSTOP)
        successor = until('a successor', lambda: next((node for node in others if node.leads()), None))
        leader.process.send_signal(signal.SIGCONT)
        if pause == 0:
            seen('the leader stands still', successor.says('role=LEADER'), leader.says('role=FOLLOWER'))
    fires('BowlineLeaderFlaps')


def mistakes():
    leader, other, _ = roles()
    forget()
    leader.stop(signal.SIGTERM)
    seen('the leader is shut down', leader.says('starting leadership transfer'), leader.says(': stopped'))
    leader.start('bootstrap-or-resume', '--bowline.members.n4=127.0.0.1:7304')
    seen('a start names other members', leader.says('differs from its stored membership'))
    leader.stop()
    shutil.rmtree(WORK / 'data' / leader.id)
    leader.start('bootstrap-or-resume')
    seen('a node comes back without its directory', other.says('does not count'))
    leader.stop()
    shutil.rmtree(WORK / 'data' / leader.id)
    leader.start('bootstrap', '--bowline.cluster=staging', f'--bowline.members.{other.id}=nowhere.invalid:7300')
    stranger = other.says('refused (a|by a) peer.*staging')
    unresolved = leader.says('a name does not resolve'), leader.says('peer gone.*no address')
    seen('a node of another cluster takes its port', stranger)
    seen('a name does not resolve', *unresolved)


def table():
    rows = [f'| {situation} | ' + '<br>'.join(f'`{line}`' for line in lines) + ' |\n' for situation, lines in situations]
    text = '| what happens | the log |\n|---|---|\n' + ''.join(rows)
    (WORK / 'log.md').write_text(text)


if not JAR.exists():
    sys.exit('build the service first: mvn -q -pl raft-examples/spring-boot-service -am package -DskipTests')
shutil.rmtree(WORK, ignore_errors=True)
WORK.mkdir(parents=True)
try:
    for step in (begin, health, lost_nodes, bad_disk, changing_leaders, mistakes, table):
        step()
    say(f'{len(RULES)} rules and {len(situations)} situations are as they should be')
finally:
    for child in children:
        child.kill()
