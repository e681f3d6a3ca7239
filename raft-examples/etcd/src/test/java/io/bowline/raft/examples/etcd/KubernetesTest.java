package io.bowline.raft.examples.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs Kubernetes' API server on three store processes. Everything stays on loopback.
@Tag("long")
class KubernetesTest {
  private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
  private static final int BATCH = 10;

  @TempDir static Path directory;
  private static Programs programs;
  private static final Map<Integer, Process> nodes = new HashMap<>();

  @BeforeAll
  static void startApiServer() throws Exception {
    programs = new Programs(directory);
    String apiServer = Programs.find("kube-apiserver", "bowline.kubernetes");
    String token = UUID.randomUUID().toString();
    int port = programs.firstPort + 6;
    Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
    Files.writeString(directory.resolve("accounts.key"), newPrivateKey());
    Files.writeString(
        directory.resolve("kubeconfig"),
        """
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{name: test, context: {cluster: test, user: admin}}]
        users: [{name: admin, user: {token: "%s"}}]
        clusters:
          - name: test
            cluster: {server: "https://127.0.0.1:%d", certificate-authority: apiserver.crt}
        """
            .formatted(token, port));
    for (int node = 1; node <= 3; node++) {
      nodes.put(node, programs.startStore("" + node));
    }
    awaitLeader();
    Process server =
        programs.start(
            "apiserver",
            List.of(
                apiServer,
                "--etcd-servers="
                    + IntStream.rangeClosed(1, 3)
                        .mapToObj(node -> "http://" + programs.endpoint(node))
                        .collect(Collectors.joining(",")),
                "--etcd-compaction-interval=20s",
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--secure-port=" + port,
                "--endpoint-reconciler-type=none",
                "--service-cluster-ip-range=10.0.0.0/24",
                "--cert-dir=" + directory,
                "--token-auth-file=" + directory.resolve("tokens.csv"),
                "--service-account-issuer=https://127.0.0.1:" + port,
                "--service-account-key-file=" + directory.resolve("accounts.key"),
                "--service-account-signing-key-file=" + directory.resolve("accounts.key")));
    patiently()
        .failFast(() -> assertThat(server.isAlive()).as(programs.log("apiserver")).isTrue())
        .untilAsserted(() -> kubectl("", "get", "--raw=/readyz"));
    patiently().untilAsserted(() -> kubectl("", "get", "namespace", "default"));
  }

  @AfterAll
  static void stop() {
    programs.close();
  }

  @Test
  void keepsAndWatchesEveryConfigMapThroughTwoLeaderKillsAndAWipedDisk() throws Exception {
    String start =
        kubectl("", "create", "configmap", "start", "-o=jsonpath={.metadata.resourceVersion}");
    programs.start(
        "watch", command("get", "--raw=" + CONFIG_MAPS + "?watch=1&resourceVersion=" + start));
    Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    AtomicBoolean writing = new AtomicBoolean(true);
    int wiped;
    ExecutorService executor = Executors.newSingleThreadExecutor();
    try {
      Future<?> writer =
          executor.submit(() -> {
            for (int first = 0; writing.get(); first += BATCH) {
              acknowledged.addAll(createConfigMaps(first));
            }
            return null;
          });
      awaitMore(acknowledged);

      wiped = awaitLeader();
      Programs.kill(nodes.get(wiped));
      Files.move(programs.data().resolve("n" + wiped), directory.resolve("lost"));
      awaitMore(acknowledged);
      nodes.put(wiped, programs.startStore("" + wiped));
      patiently().until(() -> status(wiped).getErrorsCount() == 0);

      // With another node down, nothing commits unless the wiped one votes again.
      int leader = awaitLeader();
      assertThat(leader).isNotEqualTo(wiped);
      Programs.kill(nodes.get(leader));
      awaitMore(acknowledged);
      writing.set(false);
      writer.get();
    } finally {
      executor.shutdownNow();
    }

    List<String> stored = names(kubectl("", "get", "--raw=" + CONFIG_MAPS));
    assertThat(stored).containsAll(acknowledged);
    // The API server may have listed its cache, so ask the store too.
    var keys = Requests.range("/registry/configmaps/default/", "/registry/configmaps/default0");
    String inStore =
        call(
            wiped,
            channel ->
                KVGrpc.newBlockingStub(channel).range(keys.setKeysOnly(true).build()).toString());
    assertThat(matches("/(map-\\d+)", inStore)).containsExactlyInAnyOrderElementsOf(stored);
    patiently()
        .untilAsserted(() ->
            assertThat(names(programs.log("watch"))).containsExactlyInAnyOrderElementsOf(stored));
    System.out.println(
        acknowledged.size() + " acknowledged, " + stored.size() + " stored and watched");
  }

  @Test
  void shippedManifestsPassStrictValidation() throws Exception {
    List<Path> manifests;
    try (Stream<Path> files = Files.find(Path.of("..", ".."), 5, (file, _) -> isManifest(file))) {
      manifests = files.toList();
    }
    assertThat(manifests).hasSizeGreaterThanOrEqualTo(3);
    for (Path manifest : manifests) {
      // This API server does not have cert-manager's resource definitions.
      String builtIn =
          Stream.of(Files.readString(manifest).split("(?m)^---$"))
              .filter(document -> !document.contains("apiVersion: cert-manager.io/"))
              .collect(Collectors.joining("---"));
      if (!builtIn.isEmpty()) {
        System.out.println(manifest + "\n" + validate(builtIn));
      }
    }
    assertThatThrownBy(
            () -> validate("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndate: {}"))
        .hasMessageContaining("unknown field");
  }

  private static boolean isManifest(Path file) {
    return file.toString().endsWith(".yaml") && file.getParent().endsWith("kubernetes");
  }

  private static String validate(String yaml) throws Exception {
    return kubectl(yaml, "create", "--dry-run=server", "--validate=strict", "-f", "-");
  }

  /// Returns the names that the API server acknowledged. Others may or may not be stored.
  private static List<String> createConfigMaps(int first) throws Exception {
    String yaml =
        IntStream.range(first, first + BATCH)
            .mapToObj(
                "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: map-%d}}\n"::formatted)
            .collect(Collectors.joining());
    String output = programs.run(command("create", "--validate=false", "-f", "-"), yaml).output();
    return matches("configmap/(map-\\d+) created", output);
  }

  private static void awaitMore(Set<String> acknowledged) {
    int goal = acknowledged.size() + 4 * BATCH;
    patiently().until(() -> acknowledged.size() >= goal);
  }

  private static int awaitLeader() {
    return patiently()
        .until(
            () -> IntStream.rangeClosed(1, 3).filter(KubernetesTest::leads).findFirst().orElse(0),
            node -> node > 0);
  }

  private static boolean leads(int node) {
    StatusResponse status = status(node);
    return status.getLeader() == status.getHeader().getMemberId();
  }

  private static StatusResponse status(int node) {
    return call(
        node,
        channel ->
            MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance()));
  }

  private static <T> T call(int node, Function<ManagedChannel, T> rpc) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(programs.endpoint(node), InsecureChannelCredentials.create())
            .proxyDetector(_ -> null)
            .build();
    try {
      return rpc.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private static ConditionFactory patiently() {
    return await()
        .atMost(Duration.ofMinutes(4))
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptions();
  }

  private static List<String> names(String json) {
    return matches("\"name\":\"(map-\\d+)\"", json);
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static String kubectl(String input, String... arguments) throws Exception {
    Programs.Result result = programs.run(command(arguments), input);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }

  private static List<String> command(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Programs.find("kubectl", "bowline.kubernetes"));
    command.add("--kubeconfig=" + directory.resolve("kubeconfig"));
    command.addAll(List.of(arguments));
    return command;
  }

  private static String newPrivateKey() throws Exception {
    byte[] key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate().getEncoded();
    return "-----BEGIN PRIVATE KEY-----\n"
        + Base64.getMimeEncoder().encodeToString(key)
        + "\n-----END PRIVATE KEY-----\n";
  }
}
