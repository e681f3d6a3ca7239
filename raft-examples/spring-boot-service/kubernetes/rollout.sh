#!/usr/bin/env bash
# Replaces the outdated pods of a StatefulSet one at a time, each once its groups can spare it. Safe to repeat.
#
#   APP=seats rollout.sh [--force] [--skip-checks] [--ignore GROUP]...
#
# APP names the StatefulSet, visits by default. After the first pod has applied traffic for SOAK_SECONDS (60), the script
# stops if the replicas differ or the release cannot read its tables. Before each further pod, it stops if two
# members have lost their databases. A return to an earlier revision skips these checks, and so do both flags.
#
# --force replaces pods that are not ready without checking or waiting, to roll back a release that has
# stopped a majority. BOWLINE is the command that runs the CLI with an admin certificate.
set -euo pipefail

app=${APP:-visits}
bowline=${BOWLINE:-kubectl exec deployment/$app-admin -- java -XX:TieredStopAtLevel=1 -jar /srv/tools.jar}
soak=${SOAK_SECONDS:-60}
force=false
must_check=true
must_compare=true
while [[ ${1:-} =~ ^--(force|skip-checks)$ ]]; do
  [ "$1" != --force ] || force=true
  must_check=false
  shift
done

field() { kubectl get "$1" -o "jsonpath={$2}"; }
stop() { echo "$1" >&2; exit 1; }

# Kubernetes reuses the revision of an earlier template, so a rollback's target is older than some pod's revision.
is_rollback() {
  local target other
  target=$(field "controllerrevision/$revision" .metadata.creationTimestamp) || exit
  for other in $running; do
    [[ $target < $(field "controllerrevision/$other" .metadata.creationTimestamp) ]] && return 0
  done
  return 1
}

check_release() {
  local report codes
  echo "checking the release after $soak s of traffic"
  sleep "$soak"
  soak=0
  # Other findings must not stop a rollout, which may be their cure.
  report=$($bowline doctor --compare-state --output json) || true
  echo "$report"
  [[ $report == *'"findingCodes":'* ]] ||
    stop "doctor gave no finding codes: check the pod $app-admin and its image, or add --skip-checks"
  codes=${report##*'"findingCodes":'}
  if [[ $codes =~ \"(diverged|table_mismatch)\" ]]; then
    stop "the release failed its check (${BASH_REMATCH[1]}): restore the old image and run this script again, or add --skip-checks if this is the rollback"
  elif [[ $codes =~ \"(not_compared|not_checked|unreachable)\" ]]; then
    echo "warning: the check was incomplete (${BASH_REMATCH[1]}), and repeats before each pod" >&2
  else
    must_compare=false
  fi
}

is_outvoted() {
  [[ $($bowline doctor || true) =~ " $1 of group "[^\ ]+" is outvoted" ]]
}

# A pod without its volume refills its database and becomes ready. Only the second loss is a finding.
check_databases() {
  local report
  report=$($bowline doctor --output json) || true
  if [[ ${report##*'"findingCodes":'} == *'"database_losses_repeat"'* ]]; then
    echo "$report"
    stop "two members lost or healed their databases within an hour: take a backup and check the volumes, or add --skip-checks if this is the repair"
  fi
}

strategy=$(field "statefulset/$app" .spec.updateStrategy.type)
[ "$strategy" = OnDelete ] ||
  stop "statefulset/$app has the updateStrategy $strategy, so Kubernetes replaces pods unchecked: apply $app.yaml, which sets OnDelete"

while true; do
  generation=$(field "statefulset/$app" .metadata.generation)
  kubectl wait "statefulset/$app" --for="jsonpath={.status.observedGeneration}=$generation" > /dev/null
  revision=$(field "statefulset/$app" .status.updateRevision)
  # Pods that are not ready sort first. Stopping one usually costs nothing, and may cure it.
  outdated=$(kubectl get pods -l "app=$app,controller-revision-hash!=$revision" \
    -o 'jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status}:{.metadata.name}{"\n"}{end}' |
    LC_ALL=C sort)
  [ -n "$outdated" ] || break

  # Decide from the pods, so that running the script again cannot bypass a failed check.
  running=$(kubectl get pods -l "app=$app" -o 'jsonpath={.items[*].metadata.labels.controller-revision-hash}')
  if $must_check && [[ " $running " == *" $revision "* ]]; then
    if is_rollback; then
      echo "returning to an earlier revision, without checking it"
      must_check=false
    else
      if $must_compare; then check_release; fi
      check_databases
    fi
  fi

  # After a refusal, try the next pod. A sick member can be ready, and is then the only one that can stop.
  for entry in $outdated; do
    pod=${entry#*:}
    if $force && [ "${entry%:*}" != True ]; then
      kubectl delete pod "$pod"
      break
    elif $bowline admin can-stop "n${pod##*-}" --wait --within 10s "$@"; then
      kubectl delete pod "$pod"
      echo "waiting until $pod is ready"
      # An outvoted replica stays unready after its rollback, but can-stop counts its vote.
      until kubectl wait pod "$pod" --for=condition=Ready > /dev/null 2>&1 || is_outvoted "n${pod##*-}"; do sleep 1; done
      break
    elif [ $? = 2 ]; then
      exit 2 # wrong usage
    fi
    sleep 1
  done
done
echo "no pod is outdated"

# With this backup, a restore to any later time needs only the release that runs now.
kubectl exec "deployment/$app-archiver" -- java -Xmx64m -jar /srv/tools.jar archive request-backup /mnt/archive ||
  echo "warning: the archive has no backup of this release yet; check the archiver, and run this script again" >&2
