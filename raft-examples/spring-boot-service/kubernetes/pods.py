#!/usr/bin/env python3
"""Plays Kubernetes for visits.yaml: each pod has a network namespace, a hosts file and its volumes, and gets the command,
the environment, the probes and the hook that the manifest names. Takes ten minutes.

Shows the founding, a rolling restart, all pods at once, a pod under a new address, 3, 5, 3 and 5 pods, and the loss of each volume,
while four clients count visits by way of the pods that are ready. Needs root, iproute2, openssl, PyYAML, and the jars of `mvn package`.
Exit code 1 if a step fails.
"""
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

import yaml

HERE = Path(__file__).resolve().parent
WORK = HERE.parent / 'target' / 'pods'
JARS = {'visits.jar': next(HERE.parent.glob('target/*-all.jar')), 'tools.jar': HERE.parent / 'target/tools.jar'}
RESOURCES = {(one['kind'], one['metadata']['name']): one for one in yaml.safe_load_all((HERE / 'visits.yaml').read_text())}
SET = RESOURCES['StatefulSet', 'visits']['spec']
POD = SET['template']['spec']
CONTAINER = POD['containers'][0]
BRIDGE, NET = 'bowline-pods', '10.213.7'
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
began = time.monotonic()
publishing = threading.Lock()
pods = []


def say(text):
    print(f'{time.monotonic() - began:4.0f} s  {text}', flush=True)


def sh(command):
    subprocess.run(command, shell=True, check=True, cwd=WORK, capture_output=True)


def until(what, find, seconds=150):
    end = time.monotonic() + seconds
    while not (found := find()):
        if time.monotonic() > end or any(pod.failure for pod in pods):
            sys.exit(f'not so: {what}; {[pod.failure for pod in pods]}; see {WORK}')
        time.sleep(0.1)
    return found


def http(url, method='GET', timeout=20):
    """The body; None unless the status is 200."""
    try:
        with DIRECT.open(urllib.request.Request(f'http://{url}', method=method), timeout=timeout) as answer:
            return answer.read().decode()
    except OSError:
        return None


def issue(secret, name):
    """As docs/operations/security.md says."""
    sh(f'mkdir -p secrets/{secret} && cp ca.crt secrets/{secret} && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes '
       f'-keyout secrets/{secret}/tls.key -out secrets/{secret}/tls.crt -subj /CN={secret} -days 90 -CA ca.crt -CAkey ca.key '
       f'-addext subjectAltName=URI:bowline://visits/{name} -addext basicConstraints=CA:FALSE')


def publish():
    """The headless service: in each pod's hosts file, in place, for it is mounted."""
    all_of_them = RESOURCES['Service', SET['serviceName']]['spec'].get('publishNotReadyAddresses')
    with publishing:
        names = ''.join(f'{pod.ip} {pod.name}.{SET["serviceName"]}\n' for pod in pods if pod.exists and (all_of_them or pod.ready))
        for pod in pods:
            (WORK / f'{pod.name}.hosts').write_text(f'127.0.0.1 localhost {os.uname().nodename}\n{names}')


class Pod:
    def __init__(self, ordinal):
        self.ordinal, self.name, self.ip = ordinal, f'visits-{ordinal}', f'{NET}.{10 + ordinal}'
        self.log = WORK / f'{self.name}.log'
        self.process = self.failure = None
        self.exists = self.live = self.ready = self.ends = False

    def environment(self):
        known = {'PATH': os.environ['PATH']}
        for one in CONTAINER['env']:
            source = one.get('valueFrom', {})
            if 'fieldRef' in source:
                known[one['name']] = {"metadata.labels['apps.kubernetes.io/pod-index']": str(self.ordinal)}[source['fieldRef']['fieldPath']]
            else:
                known[one['name']] = re.sub(r'\$\((\w+)\)', lambda name: known[name[1]], one['value'])
        return known

    def mounts(self):
        places = {'data': WORK / f'data-{self.name}', 'tls': WORK / 'projected', 'config': WORK / 'config'}
        places['data'].mkdir(exist_ok=True)
        return ' && '.join(
            ['mount -t tmpfs none /mnt', 'mount -t tmpfs none /srv', f'mount --bind {WORK}/{self.name}.hosts /etc/hosts']
            + [f'touch /srv/{name} && mount --bind {jar} /srv/{name}' for name, jar in JARS.items()]
            + [f'mkdir {one["mountPath"]} && mount --bind {places[one["name"]]} {one["mountPath"]}' for one in CONTAINER['volumeMounts']])

    def start(self):
        mac = '02:00:00:00:00:%02x' % int(self.ip.split('.')[3])  # the same for an address, as the others remember it
        sh(f'ip netns add {self.name} && ip link add {self.name} type veth peer name eth0 address {mac} netns {self.name} && '
           f'ip link set {self.name} master {BRIDGE} up && ip -n {self.name} addr add {self.ip}/24 dev eth0 && '
           f'ip -n {self.name} link set eth0 up && ip -n {self.name} link set lo up')
        self.exists, self.ends = True, False
        publish()
        self.process = subprocess.Popen(
            ['ip', 'netns', 'exec', self.name, 'sh', '-c', f'{self.mounts()} && exec "$@"', 'sh', *CONTAINER['command']],
            env=self.environment(), cwd=WORK, stdout=open(self.log, 'a'), stderr=subprocess.STDOUT)
        for kubelet in (self.watch_life, self.watch_readiness):
            threading.Thread(target=kubelet, args=[self.process], daemon=True).start()

    def verdicts(self, name, process):
        """True at each success of that probe, False once it has failed often enough."""
        probe, failures = CONTAINER[name], 0
        while self.process is process and not self.ends:
            passed = http(f'{self.ip}:{probe["httpGet"]["port"]}{probe["httpGet"]["path"]}', timeout=probe.get('timeoutSeconds', 1))
            failures = 0 if passed else failures + 1
            if self.process is process and not self.ends and (passed or failures >= probe['failureThreshold']):
                yield bool(passed)
            time.sleep(probe['periodSeconds'])

    def watch_life(self, process):
        self.live = next(self.verdicts('startupProbe', process), False)
        if not self.live or not all(self.verdicts('livenessProbe', process)):
            self.failure = f'the kubelet would restart {self.name}'

    def watch_readiness(self, process):
        for ready in self.verdicts('readinessProbe', process):
            self.ready = ready and self.live

    def delete(self, gently=True):
        self.ends = True
        if gently:
            hook = ['nsenter', '-t', str(self.process.pid), '-n', '-m', *CONTAINER['lifecycle']['preStop']['exec']['command']]
            subprocess.run(hook, env=self.environment())
        self.process.send_signal(signal.SIGTERM if gently else signal.SIGKILL)
        self.process.wait(POD['terminationGracePeriodSeconds'])
        sh(f'ip link del {self.name}; ip netns del {self.name}')
        self.exists = self.live = self.ready = False
        publish()


class Visitors:
    """Callers of the service `visits`; without a pod that is ready they wait."""

    def __init__(self):
        self.done, self.failed, self.over = [], [], False
        self.threads = [threading.Thread(target=self.visit, daemon=True) for _ in range(4)]
        for thread in self.threads:
            thread.start()

    def visit(self):
        while not self.over:
            if ready := [pod for pod in pods if pod.ready and not pod.ends]:
                count = http(f'{random.choice(ready).ip}:8080/visits/ann', 'POST')
                (self.done if count else self.failed).append(count and int(count))
            time.sleep(0.05)

    def step(self, name, action, may_fail=False):
        done, failed = len(self.done), len(self.failed)
        action()
        until('all pods are ready', lambda: all(pod.ready for pod in pods))
        enough = len(self.done) + 100
        until('visits are counted', lambda: len(self.done) > enough)
        say(f'{name}: {len(self.done) - done} calls done, {len(self.failed) - failed} failed')
        if len(self.failed) > failed and not may_fail:
            sys.exit(f'calls have failed; see {WORK}')

    def end(self):
        self.over = True
        for thread in self.threads:
            thread.join()
        for pod in pods:
            count = int(http(f'{pod.ip}:8080/visits/ann'))
            if len(set(self.done)) < len(self.done) or not len(self.done) <= count <= len(self.done) + len(self.failed):
                sys.exit(f'{pod.name} counts {count} of {len(self.done)} visits')
        say(f'each pod counts {count} visits: {len(self.done)} were acknowledged, each with a count of its own')


def tools(*words, tls=WORK / 'secrets' / 'operator'):
    """As an operator would in the first pod, by default with a certificate of his own."""
    run = subprocess.run(['nsenter', '-t', str(pods[0].process.pid), '-n', '-m', 'java', '-jar', '/srv/tools.jar', *words,
                          '--nodes', 'localhost:4000', '--tls', tls], capture_output=True, text=True)
    print(f'$ tools {" ".join(words)}\n{run.stdout}', end='', flush=True)
    if run.returncode != 0:
        sys.exit(f'exit code {run.returncode}: {run.stderr}')


def start_all():
    for pod in pods:
        pod.start()
        if SET['podManagementPolicy'] != 'Parallel':
            until(f'{pod.name} is ready', lambda: pod.ready)


def bootstrap():
    start_all()
    until('the first pod lives', lambda: pods[0].live)
    tools('admin', 'bootstrap', tls='/mnt/tls/n1')


def scale(count):
    def changes():
        return sum(log.read_text().count('has finished: change the voters') for log in WORK.glob('*.log'))
    before = changes()
    (WORK / 'config' / 'hosts').write_text(''.join(f'n{i}=visits-{i}.{SET["serviceName"]}:4000\n' for i in range(1, count + 1)))
    while len(pods) < count:
        pods.append(Pod(len(pods) + 1))
        pods[-1].start()
    until('the voters have changed', lambda: changes() > before)
    while len(pods) > count:
        pods[-1].delete()
        pods.pop()


def roll():
    for pod in reversed(pods):
        tools('admin', 'can-stop', f'n{pod.ordinal}', '--wait')  # as rollout.sh does; Kubernetes itself would not wait
        pod.delete()
        pod.start()
        until(f'{pod.name} is ready', lambda: pod.ready)


def kill_all():
    for pod in pods:
        pod.delete(gently=False)
    start_all()


def move(pod):
    pod.delete()
    pod.ip = f'{NET}.{100 + pod.ordinal}'
    pod.start()


def lose_volume(pod):
    pod.delete()
    shutil.rmtree(WORK / f'data-{pod.name}')
    pod.start()


def prepare():
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir(parents=True)
    sh('openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.crt -subj /CN=visits -days 365')
    issue('operator', 'admin/ann')
    pods.extend(Pod(SET['ordinals']['start'] + i) for i in range(SET['replicas']))
    (WORK / 'config').mkdir()
    for name, text in RESOURCES['ConfigMap', 'visits']['data'].items():
        (WORK / 'config' / name).write_text(text)
    for source in POD['volumes'][0]['projected']['sources']:
        issue(source['secret']['name'], source['secret']['name'].replace('visits-', 'node/'))
        for item in source['secret']['items']:
            sh(f'install -D secrets/{source["secret"]["name"]}/{item["key"]} projected/{item["path"]}')
    sh(f'ip link add {BRIDGE} address 02:00:00:00:00:01 type bridge && ip addr add {NET}.1/24 dev {BRIDGE} && ip link set {BRIDGE} up')


prepare()
try:
    visitors = Visitors()
    visitors.step('the founding', bootstrap)
    visitors.step('a rolling restart', roll)
    visitors.step('all pods killed at once', kill_all, may_fail=True)
    visitors.step('a pod under a new address', lambda: move(pods[2]))
    for size in (5, 3):
        visitors.step(f'{size} pods', lambda: scale(size))
    for loser in pods:
        visitors.step(f'the volume of {loser.name} lost', lambda: lose_volume(loser))
    visitors.step('5 pods again', lambda: scale(5))
    tools('doctor')
    visitors.end()
finally:
    for left in pods:
        if left.exists:
            left.delete(gently=False)
    sh(f'ip link del {BRIDGE}')
