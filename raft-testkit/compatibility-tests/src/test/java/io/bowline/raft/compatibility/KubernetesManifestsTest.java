package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import io.bowline.raft.cli.BowlineMain;
import io.bowline.raft.harness.cli.HarnessMain;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine;

/// Validates the manifests against the Kubernetes model, and their commands against the CLI.
class KubernetesManifestsTest {
  /// Rejects unknown fields, which the model would otherwise accept as additional properties.
  private static final ObjectMapper STRICT =
      new ObjectMapper()
          .setAnnotationIntrospector(
              new JacksonAnnotationIntrospector() {
                private static final long serialVersionUID = 1L;

                @Override
                public Boolean hasAnySetter(Annotated any) {
                  return false;
                }
              });

  private static final String VISITS =
      "../../raft-examples/spring-boot-service/kubernetes/visits.yaml";

  private static String text(String file) throws IOException {
    return Files.readString(Path.of(file));
  }

  private static List<Object> read(String yaml) {
    return StreamSupport.stream(new Yaml().loadAll(yaml).spliterator(), false)
        .map(KubernetesManifestsTest::resource)
        .toList();
  }

  private static Object resource(Object document) {
    Class<?> kind =
        Stream.of(
                Job.class,
                PersistentVolumeClaim.class,
                ConfigMap.class,
                Service.class,
                PodDisruptionBudget.class,
                Deployment.class,
                StatefulSet.class)
            .filter(known -> known.getSimpleName().equals(((Map<?, ?>) document).get("kind")))
            .findFirst()
            .orElseThrow();
    return STRICT.convertValue(document, kind);
  }

  private static CommandLine.ParseResult command(Job job) {
    List<String> words = job.getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs();
    return HarnessMain.commandLine().parseArgs(words.toArray(String[]::new)).subcommand();
  }

  @Test
  void simulationJobRunsOnePodForEachPartOfTheSeedRange() throws IOException {
    Job campaign = (Job) read(text("../harness/kubernetes/campaign.yaml")).get(1);

    assertThat(campaign.getSpec().getCompletionMode()).isEqualTo("Indexed");
    assertThat(command(campaign).matchedOptionValue("--parts", 0))
        .isEqualTo(campaign.getSpec().getCompletions());
  }

  @Test
  void mergeJobReadsTheDirectoryWhereSimulationPodsWriteSummaries() throws IOException {
    Job campaign = (Job) read(text("../harness/kubernetes/campaign.yaml")).get(1);
    Job merge = (Job) read(text("../harness/kubernetes/merge.yaml")).getFirst();

    Path written = command(campaign).matchedOptionValue("--summary", Path.of(""));
    assertThat(command(merge).subcommand().matchedPositionalValue(0, Path.of("none")))
        .isEqualTo(written);
    assertThat(merge.getSpec().getTemplate().getSpec().getVolumes())
        .isEqualTo(campaign.getSpec().getTemplate().getSpec().getVolumes());
  }

  @Test
  void podsStartInParallelHaveDnsNamesBeforeReadyAndPauseBeforeTheyStop() throws IOException {
    List<Object> all = read(text(VISITS));
    Service peers = (Service) all.get(1);
    StatefulSet members = (StatefulSet) all.get(4);
    Container container = pod(VISITS).getContainers().getFirst();

    assertThat(peers.getMetadata().getName()).isEqualTo(members.getSpec().getServiceName());
    assertThat(peers.getSpec().getPublishNotReadyAddresses()).isTrue();
    assertThat(members.getSpec().getPodManagementPolicy()).isEqualTo("Parallel");
    assertThat(((PodDisruptionBudget) all.get(3)).getSpec().getSelector())
        .isEqualTo(members.getSpec().getSelector());
    assertThat(container.getLifecycle().getPreStop().getExec().getCommand())
        .containsExactly("sleep", "2");
  }

  @Test
  void hostsFileListsEveryPodAndVolumesOutliveScaling() throws IOException {
    List<Object> all = read(text(VISITS));
    var members = ((StatefulSet) all.get(4)).getSpec();

    assertThat(((ConfigMap) all.get(0)).getData().get("hosts").lines())
        .hasSize(members.getReplicas())
        .allMatch(
            line -> line.matches("n(\\d)=visits-\\1\\." + members.getServiceName() + ":4000"));
    assertThat(members.getPersistentVolumeClaimRetentionPolicy().getWhenScaled())
        .isEqualTo("Retain");
  }

  @Test
  void onlyTheRolloutScriptReplacesMembers() throws IOException {
    List<Object> all = read(text(VISITS));
    Deployment admin = (Deployment) all.get(5);

    assertThat(((StatefulSet) all.get(4)).getSpec().getUpdateStrategy().getType())
        .isEqualTo("OnDelete");
    // Without the null, the API server refuses to change an existing StatefulSet's strategy.
    assertThat(text(VISITS)).contains("rollingUpdate: null");
    assertThat(text(VISITS.replace("visits.yaml", "rollout.sh")))
        .contains(
            "app=${APP:-visits}",
            "deployment/" + admin.getMetadata().getName().replace("visits", "$app") + " ",
            "admin can-stop");
  }

  @Test
  void archiverWritesToItsVolumeAndIsReadyOnlyWhileTheArchiveIsCurrent() throws IOException {
    List<Object> all = read(text(VISITS));
    var archiver = ((Deployment) all.get(7)).getSpec();
    PodSpec pod = archiver.getTemplate().getSpec();
    Container container = pod.getContainers().getFirst();
    Path volume = Path.of(container.getVolumeMounts().getFirst().getMountPath());
    CommandLine.ParseResult run = subcommand(container.getCommand());
    String[] script =
        container.getReadinessProbe().getExec().getCommand().get(2).split(" \\|\\| ", 2);
    CommandLine.ParseResult probe = subcommand(List.of(script[0].split(" ", -1)));

    assertThat(archiver.getStrategy().getType()).isEqualTo("Recreate");
    assertThat(pod.getVolumes().getFirst().getPersistentVolumeClaim().getClaimName())
        .isEqualTo(((PersistentVolumeClaim) all.get(6)).getMetadata().getName());
    assertThat(run.commandSpec().qualifiedName()).endsWith("admin archive");
    assertThat(List.of(run, probe))
        .allMatch(command -> command.matchedPositionalValue(0, Path.of("")).equals(volume));
    assertThat(probe.hasMatchedOption("--max-age")).isTrue();
    assertThat(script[1]).as("accepts a gap").isEqualTo("[ $? = 3 ]");
    assertThat(run.hasMatchedOption("--backup-after")).isTrue();
  }

  @Test
  void archiverProbeKillsItsJvmBeforeTheKubeletKillsItsShell() throws IOException {
    Probe probe = deployedContainer(7).getReadinessProbe();
    Matcher timeout =
        Pattern.compile("timeout --foreground -s KILL (\\d+) java .*")
            .matcher(probe.getExec().getCommand().get(2));

    assertThat(timeout.matches()).as("the JVM runs under a timeout").isTrue();
    assertThat(Integer.parseInt(timeout.group(1))).isLessThan(probe.getTimeoutSeconds());
  }

  @Test
  void adminPodRequestsCpu() throws IOException {
    assertThat(deployedContainer(5).getResources().getRequests()).containsKey("cpu");
  }

  private static Container deployedContainer(int document) throws IOException {
    Deployment deployment = (Deployment) read(text(VISITS)).get(document);
    return deployment.getSpec().getTemplate().getSpec().getContainers().getFirst();
  }

  @Test
  void imageCopiesOnlyTheResultOfTheBuildStageOntoTheSameJvm() throws IOException {
    String dockerfile = text(VISITS.replace("visits.yaml", "Dockerfile"));
    List<String> lastStage =
        dockerfile.substring(dockerfile.lastIndexOf("\nFROM ") + 1).lines().toList();

    assertThat(dockerfile).contains(lastStage.getFirst() + " AS build\n");
    assertThat(lastStage.subList(1, lastStage.size()))
        .containsExactly("COPY --from=build /srv /srv", "USER 10001");
  }

  @Test
  void restoreMovesDataInAPodWithTheSecuritySettingsOfTheMembers() throws IOException {
    Matcher overrides =
        Pattern.compile("--overrides='(\\{.*?})' ", Pattern.DOTALL).matcher(restoreSteps());
    assertThat(overrides.find()).as("the page overrides a pod").isTrue();
    PodSpec mover = STRICT.readValue(overrides.group(1), Pod.class).getSpec();
    PodSpec member = pod(VISITS);

    assertThat(mover.getSecurityContext()).isEqualTo(member.getSecurityContext());
    assertThat(mover.getContainers().getFirst().getSecurityContext())
        .isEqualTo(member.getContainers().getFirst().getSecurityContext());
  }

  @Test
  void restoreNamesItsPodAndNodeInOneLine() throws IOException {
    assertThat(restoreSteps().lines().map(String::strip))
        .filteredOn(Pattern.compile("seats-\\d|\\bn\\d\\b").asPredicate())
        .containsExactly("pod=seats-1 node=n1");
  }

  @Test
  void restoreChecksAdmissionAndVolumesBeforeItStopsTheGroup() throws IOException {
    assertThat(restoreSteps())
        .containsSubsequence("--dry-run=server", "nodeAffinity", "--replicas=0");
  }

  private static String restoreSteps() throws IOException {
    String page = Files.readString(Path.of("../../docs/operations/kubernetes.md"));
    return page.substring(page.indexOf("## Restore the archive"));
  }

  private static CommandLine.ParseResult subcommand(List<String> java) {
    List<String> words = java.subList(java.indexOf("/srv/tools.jar") + 1, java.size());
    return BowlineMain.commandLine()
        .parseArgs(words.toArray(String[]::new))
        .subcommand()
        .subcommand();
  }

  /// The other tests, and the rehearsal in pods.py, then hold for both manifests.
  @Test
  void seatsManifestDiffersOnlyInItsNameAndTheNeedsOfRocksDb() throws IOException {
    String seats = text(VISITS.replace("visits", "seats"));
    String expected =
        text(VISITS)
            .replace("visits", "seats")
            .replace("MaxRAMPercentage=60", "MaxRAMPercentage=35");

    assertThat(read(seats)).isEqualTo(read(expected));
  }

  @Test
  void rejectsMisspelledField() throws IOException {
    assertThatThrownBy(() -> read(text(VISITS).replace("preStop", "beforeStop")))
        .hasMessageContaining("beforeStop");
    String misspelt = text("../harness/kubernetes/campaign.yaml").replace("mountPath", "mountedAt");

    assertThatThrownBy(() -> read(misspelt)).hasMessageContaining("mountedAt");
  }

  @Test
  void podsMeetTheRestrictedSecurityLevelAndUseTheLocalImage() throws IOException {
    for (String file :
        List.of(
            VISITS, "../harness/kubernetes/campaign.yaml", "../harness/kubernetes/merge.yaml")) {
      PodSpec pod = pod(file);
      Container container = pod.getContainers().getFirst();

      assertThat(container.getImagePullPolicy()).isEqualTo("IfNotPresent");
      assertThat(text(Path.of(file).resolveSibling("Dockerfile").toString()))
          .contains("-t " + container.getImage() + " ");
      assertThat(pod.getSecurityContext().getRunAsNonRoot()).isTrue();
      assertThat(pod.getSecurityContext().getSeccompProfile().getType())
          .isEqualTo("RuntimeDefault");
      assertThat(container.getSecurityContext().getAllowPrivilegeEscalation()).isFalse();
      assertThat(container.getSecurityContext().getCapabilities().getDrop()).containsExactly("ALL");
      assertThat(pod.getVolumes())
          .allMatch(
              volume -> volume.getProjected() != null || volume.getPersistentVolumeClaim() != null);
    }
  }

  @Test
  void certManagerIssuesANodeCertificateForEachMountedSecret() throws IOException {
    Map<String, String> specs = new HashMap<>();
    for (Object document : new Yaml().loadAll(text(VISITS.replace("visits", "certificates")))) {
      JsonNode spec = STRICT.valueToTree(document).path("spec");
      specs.put(spec.path("secretName").asText(), spec.toString());
    }

    assertThat(pod(VISITS).getVolumes().getFirst().getProjected().getSources())
        .map(source -> source.getSecret().getName())
        .hasSize(5)
        .allSatisfy(secret ->
            assertThat(specs.get(secret))
                .contains(
                    secret.replace("visits-", "bowline://visits/node/"),
                    "server auth",
                    "client auth"));
  }

  private static PodSpec pod(String file) throws IOException {
    List<Object> resources =
        read(text(file)).stream()
            .filter(one -> one instanceof Job || one instanceof StatefulSet)
            .toList();
    Object last = resources.getLast();
    return last instanceof Job job
        ? job.getSpec().getTemplate().getSpec()
        : ((StatefulSet) last).getSpec().getTemplate().getSpec();
  }

  @Test
  void membersShortenTheDnsCacheThroughASecurityPropertiesFile() throws IOException {
    List<Object> all = read(text(VISITS));
    var container =
        ((StatefulSet) all.get(4)).getSpec().getTemplate().getSpec().getContainers().getFirst();

    assertThat(container.getCommand())
        .contains("-Djava.security.properties=/mnt/config/dns.properties");
    assertThat(container.getVolumeMounts())
        .anyMatch(mount -> mount.getMountPath().equals("/mnt/config"));
    assertThat(Files.readString(Path.of("../../docs/operations/deployment.md")))
        .contains(((ConfigMap) all.get(0)).getData().get("dns.properties"));
  }
}
