package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.proto.AdminEvent;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.ReadAppliedRequest;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Reach;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SessionKey;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests authorization, status and restore in the admin API over TLS. The CLI tests cover the
/// individual commands.
class AdminTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final TestCertificateAuthority ca = new TestCertificateAuthority("ours");
  private final List<AutoCloseable> open = new ArrayList<>();
  private ThreeNodeCluster group;
  private String leader;

  AdminTest() throws Exception {}

  private Tls tls(String holder) {
    try {
      return ca.issue(directory.resolve("tls").resolve(holder), "bowline://test/" + holder).tls();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @BeforeEach
  void start() throws RaftException {
    group =
        new ThreeNodeCluster(
            directory,
            host -> host,
            (id, transport) ->
                transport
                    .tls(tls("node/" + id))
                    .authorizer((caller, _) -> !caller.name().equals("intern")));
    leader = group.hosts.get(group.leader()).address();
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
    group.close();
  }

  private GrpcAdmin adminAs(String holder) {
    GrpcAdmin admin = GrpcAdmin.of(tls(holder));
    open.add(admin);
    return admin;
  }

  private static AdminRequest.Builder request() {
    return AdminRequest.newBuilder().setGroup(ThreeNodeCluster.GROUP.value());
  }

  private AdminOutcome outcome(GrpcAdmin admin, AdminRequest.Builder request) throws IOException {
    return admin.ask(leader, request.build(), TIMEOUT, _ -> {}).getOutcome();
  }

  private RaftClient<String, Long> client(String name) {
    GrpcClientTransport transport =
        GrpcClientTransport.builder().tls(tls("client/" + name)).build();
    RaftClient<String, Long> client = group.client().transport(transport).open();
    open.addAll(List.of(client, transport));
    return client;
  }

  @Test
  void adminApiRequiresOptInAndAuthorizedCaller() throws IOException {
    assertThatThrownBy(() -> adminAs("admin/ann").status(leader, "", TIMEOUT))
        .hasMessageContaining("serveAdmin");
    group.serveAdmin();
    String own = "node/" + group.hosts.get(group.leader()).node();

    assertThatThrownBy(() -> adminAs("client/shop").status(leader, "", TIMEOUT))
        .hasMessageContaining("/admin/NAME");
    assertThat(adminAs("admin/intern").status(leader, "", TIMEOUT).getGroupsList()).isEmpty();
    assertThat(adminAs("admin/intern").status(leader, "", TIMEOUT).getInventory().getHidesGroups())
        .isTrue();
    assertThat(adminAs("admin/ann").status(leader, "", TIMEOUT).getInventory().getHidesGroups())
        .isFalse();
    assertThat(outcome(adminAs("admin/intern"), request().setSnapshot(true)).getReason())
        .isEqualTo("NOT_ALLOWED");
    assertThat(outcome(adminAs("node/n9"), request().setTransfer("")).getReason())
        .isEqualTo("NOT_ALLOWED");
    assertThat(outcome(adminAs(own), request().setCancel(true)).getReason())
        .isEqualTo("NOT_ALLOWED");
    assertThat(outcome(adminAs("admin/ann"), request()).getReason()).isEqualTo("INVALID");
    assertThat(outcome(adminAs(own), request().setTransfer("")).getReason())
        .isNotEqualTo("NOT_ALLOWED");
  }

  private static AdminRequest.Builder readApplied(String bootstrapId, long firstIndex) {
    return request()
        .setReadApplied(
            ReadAppliedRequest.newBuilder().setBootstrapId(bootstrapId).setFirstIndex(firstIndex));
  }

  @Test
  void appliedEntriesNeedThePermissionOfABackup() throws Exception {
    group.serveAdmin();
    GrpcAdmin admin = adminAs("admin/ann");
    client("shop").submitAndWait("word");
    long before = System.currentTimeMillis();

    AdminOutcome read = outcome(admin, readApplied("", 1));

    byte[] frames = read.getAppliedEntries().getFrames().toByteArray();
    assertThat(EntryBatch.decode(frames, 0, frames.length).lastIndex()).isEqualTo(read.getIndex());
    assertThat(read.getAppliedEntries().getClockMillis())
        .isBetween(before, System.currentTimeMillis());
    for (String holder :
        List.of("admin/intern", "node/" + group.hosts.get(group.leader()).node())) {
      assertThat(outcome(adminAs(holder), readApplied("", 1)).getReason()).isEqualTo("NOT_ALLOWED");
    }
    assertThat(outcome(admin, readApplied("1".repeat(32), 1)).getReason())
        .isEqualTo("OTHER_BOOTSTRAP_ID");
    for (int i = 0; i < 20; i++) { // more than the limit, so that a leaked slot would show
      assertThat(outcome(admin, readApplied("", 0)).getReason()).isEqualTo("INVALID");
      assertThat(outcome(admin, readApplied("", 1)).hasAppliedEntries()).isTrue();
    }
  }

  @Test
  void drainRequiresAccessToAllGroupsOrTheNodesOwnCertificate() throws IOException {
    group.serveAdmin();
    var host = group.hosts.get(group.leader());
    AdminRequest.Builder drain = AdminRequest.newBuilder().setDrain(true);

    assertThat(outcome(adminAs("admin/intern"), drain).getReason()).isEqualTo("NOT_ALLOWED");
    assertThat(outcome(adminAs("node/n9"), drain).getReason()).isEqualTo("NOT_ALLOWED");
    assertThat(outcome(adminAs("admin/ann"), request().setDrain(true)).getReason())
        .isEqualTo("INVALID");
    assertThat(host.isDrained()).isFalse();
    assertThat(outcome(adminAs("node/" + host.node()), drain).getKind())
        .isEqualTo(AdminOutcome.Kind.DONE);
    assertThat(host.isDrained()).isTrue();
  }

  @Test
  void statusAndEventsReflectGroupActivity() throws Exception {
    group.serveAdmin();
    GrpcAdmin admin = adminAs("admin/ann");
    Queue<AdminEvent> events = new ConcurrentLinkedQueue<>();
    RaftNode<String, Long> leads = group.nodes.get(group.leader());
    Future<?> _ =
        ForkJoinPool.commonPool()
            .submit(() ->
                admin.ask(
                    leader,
                    request().setEvents(true).build(),
                    TIMEOUT,
                    reply -> events.add(reply.getEvent())));
    client("shop").submitAndWait("word");
    await()
        .until(() -> {
          leads.watch(-1, Reach.MAJORITY).join();
          return !events.isEmpty();
        });

    // The status omits the free space if its query takes over a second.
    HostView host =
        await()
            .until(
                () -> admin.status(leader, "", TIMEOUT),
                view -> view.getGroups(0).getUsableBytes() > 0);
    GroupView seen = host.getGroups(0);
    assertThat(outcome(admin, request().setTransfer("")).getKind())
        .isEqualTo(AdminOutcome.Kind.DONE);

    assertThat(host.getCertificateDays()).isBetween(29.0, 30.0);
    assertThat(host.getCertificateLifetimeDays()).isBetween(30.9, 31.1);
    assertThat(
            List.of(seen.getRole(), seen.getTrouble(), seen.getSessions(), seen.getMembersCount()))
        .containsExactly("LEADER", "", 1, 3);
    assertThat(List.of(seen.getTimedCommits(), seen.getLogBytes())).allMatch(number -> number > 0);
    assertThat(seen.getRefusedList())
        .anyMatch(sum -> sum.getReason().equals("invalid") && sum.getLast().contains("index=-1"));
    await()
        .untilAsserted(() ->
            assertThat(events)
                .extracting(AdminEvent::getKind)
                .containsSubsequence("REFUSAL", "LEADERSHIP"));
  }

  @Test
  @Tag("slow")
  void restoreStreamsBackupAndFailsOnTruncatedUpload() throws Exception {
    GrpcAdmin admin = adminAs("admin/ann");
    AdminRequest.Builder restoreRequest = AdminRequest.newBuilder().setGroup("new");
    restoreRequest.getRestoreBuilder().setCluster("test");
    group.serveAdmin();
    assertThat(
            admin
                .restore(leader, restoreRequest.build(), TIMEOUT, InputStream.nullInputStream())
                .getOutcome()
                .getReason())
        .isEqualTo("NOT_SUPPORTED");
    Queue<Object> got = new ConcurrentLinkedQueue<>();
    int leads = group.leader();
    group
        .transports
        .get(leads)
        .serveAdmin(
            group.hosts.get(leads),
            (_, _, backup) -> {
              try {
                got.add(Arrays.hashCode(backup.readAllBytes()));
              } catch (IOException e) {
                got.add(String.valueOf(e.getMessage()));
              }
            });
    byte[] large = new byte[20 << 20];
    new SplittableRandom(1).nextBytes(large);
    InputStream closed = InputStream.nullInputStream();
    closed.close();

    assertThat(
            admin
                .restore(leader, restoreRequest.build(), TIMEOUT, new ByteArrayInputStream(large))
                .getOutcome()
                .getKind())
        .isEqualTo(AdminOutcome.Kind.DONE);
    assertThatThrownBy(() ->
            admin.restore(
                leader,
                restoreRequest.build(),
                TIMEOUT,
                new SequenceInputStream(new ByteArrayInputStream(large), closed)))
        .hasMessageContaining("closed");

    await()
        .untilAsserted(() ->
            assertThat(got)
                .containsExactly(
                    Arrays.hashCode(large), "the upload ended before the backup was complete"));
  }

  @Test
  void clientThatOpensTooManySessionsEvictsOnlyItsOwn() throws Exception {
    RaftAdmin admin = group.nodes.get(group.leader()).admin();
    assertThat(
            admin
                .set(
                    new GroupSettings(
                        TimeUnit.HOURS.toNanos(1),
                        4,
                        16,
                        GroupSettings.DEFAULT_REPLY_BYTES,
                        0,
                        1,
                        1))
                .join())
        .isInstanceOf(MembershipOutcome.Done.class);
    RaftClient<String, Long> shop = client("shop");
    shop.submitAndWait("word");
    RecordingListener listener = new RecordingListener();
    GrpcClientTransport floods =
        NoDialTimeout.clients(GrpcClientTransport.builder().tls(tls("client/flood")));
    open.add(floods);
    ClientTransport.Connection flood = floods.connect(leader, listener);
    await().until(() -> listener.opened);

    flood.send(
        List.of(new ClientRequest.Greet(1, ThreeNodeCluster.GROUP, TIMEOUT.toNanos(), null)));
    flood.send(
        LongStream.range(2, 102)
            .<ClientRequest>mapToObj(id ->
                new ClientRequest.OpenSession(
                    id, ThreeNodeCluster.GROUP, TIMEOUT.toNanos(), new SessionKey(id, id)))
            .toList());

    await()
        .until(() ->
            listener.replies.stream().filter(ClientReply.Done.class::isInstance).count() == 100);
    assertThat(shop.submitAndWait("word")).extracting("reply").isEqualTo(2L);
    assertThat(admin.status().join().service().refused())
        .noneMatch(sum -> sum.reason().equals("session_expired"));
  }
}
