package io.bowline.raft.cli.view;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminEvent;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.logging.ControlCharacters;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A cluster monitor that polls node status every second and subscribes to the events of each
/// reachable node. It is unrelated to the Raft follower role. Thread-safe.
public final class Follower implements AutoCloseable {
  /// Identifies a subscription to one node's events. A subscription covers only the groups that
  /// were open when it started. The groups are part of the key so that a change in them starts a
  /// new subscription.
  private record StreamKey(String address, List<String> groups) {}

  private final GrpcAdmin admin;
  private final String group;
  private final Supplier<Survey> surveys;
  private final Consumer<AdminEvent> events;
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor();

  /// Open event streams. Accessed only by the polling thread.
  private final Map<StreamKey, Future<?>> streams = new HashMap<>();

  private volatile Survey latestSurvey = new Survey(List.of());

  /// Starts monitoring in the background.
  ///
  /// @param group the group ID, or empty for all groups
  /// @param events receives the events, concurrently on one thread per node
  public Follower(
      GrpcAdmin admin, String group, Supplier<Survey> surveys, Consumer<AdminEvent> events) {
    this.admin = admin;
    this.group = group;
    this.surveys = surveys;
    this.events = events;
    Future<?> _ = scheduler.scheduleWithFixedDelay(this::poll, 0, 1, TimeUnit.SECONDS);
  }

  Survey latestSurvey() {
    return latestSurvey;
  }

  private void poll() {
    try {
      refresh();
    } catch (RuntimeException e) {
      // The scheduler would cancel all later polls if the exception escaped.
      if (!scheduler.isShutdown()) {
        System.err.println(ControlCharacters.escape("cannot poll the nodes, retrying: " + e));
      }
    }
  }

  private void refresh() {
    Survey survey = surveys.get();
    Set<StreamKey> wanted = new HashSet<>();
    for (Survey.Answer answer : survey.answers()) {
      HostView host = answer.host();
      if (host != null) {
        wanted.add(
            new StreamKey(
                answer.address(), host.getGroupsList().stream().map(GroupView::getGroup).toList()));
      }
    }
    streams
        .entrySet()
        .removeIf(open ->
            open.getValue().isDone()
                || (!wanted.contains(open.getKey()) && open.getValue().cancel(true)));
    AdminRequest request = AdminRequest.newBuilder().setGroup(group).setEvents(true).build();
    for (StreamKey subject : wanted) {
      streams.computeIfAbsent(
          subject,
          _ ->
              readers.submit(() ->
                  admin.ask(
                      subject.address(),
                      request,
                      Duration.ofDays(365),
                      reply -> events.accept(reply.getEvent()))));
    }
    latestSurvey = survey;
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
    readers.shutdownNow();
  }
}
