#!/usr/bin/env bash
# Replaces the outdated pods of visits.yaml one at a time, each once its groups can spare it. Safe to repeat.
#
#   rollout.sh [--force] [--ignore GROUP]...
#
# --force replaces pods that are not ready without checking or waiting, to roll back a release that has
# stopped a majority. BOWLINE is the command that runs the CLI with an admin certificate.
set -euo pipefail

bowline=${BOWLINE:-kubectl exec deployment/visits-admin -- java -jar /srv/tools.jar}
force=false
if [ "${1:-}" = --force ]; then
  force=true
  shift
fi

field() { kubectl get "$1" -o "jsonpath={$2}"; }

while true; do
  generation=$(field statefulset/visits .metadata.generation)
  kubectl wait statefulset/visits --for="jsonpath={.status.observedGeneration}=$generation" > /dev/null
  revision=$(field statefulset/visits .status.updateRevision)
  # Pods that are not ready sort first. Stopping one usually costs nothing, and may cure it.
  outdated=$(kubectl get pods -l "app=visits,controller-revision-hash!=$revision" \
    -o 'jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status}:{.metadata.name}{"\n"}{end}' |
    LC_ALL=C sort)
  [ -n "$outdated" ] || break

  # After a refusal, try the next pod. A sick member can be ready, and is then the only one that can stop.
  for entry in $outdated; do
    pod=${entry#*:}
    if $force && [ "${entry%:*}" != True ]; then
      kubectl delete pod "$pod"
      break
    elif $bowline admin can-stop "n${pod##*-}" --wait --within 10s "$@"; then
      kubectl delete pod "$pod"
      echo "waiting until $pod is ready"
      until kubectl wait pod "$pod" --for=condition=Ready > /dev/null 2>&1; do sleep 1; done
      break
    elif [ $? = 2 ]; then
      exit 2 # wrong usage
    fi
    sleep 1
  done
done
echo "no pod is outdated"
