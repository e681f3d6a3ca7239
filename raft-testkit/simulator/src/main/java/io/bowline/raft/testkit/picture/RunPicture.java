package io.bowline.raft.testkit.picture;

import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Records a simulation as a space-time diagram, with a lane for each machine and an arrow for each
/// message. Pass it to a run as the observer, then call [#html] or [#write]. Recording does not
/// affect the run.
///
/// To bound the file size, only the most recent messages, fsyncs and log positions are kept. Append
/// `#light` to the page's URL for the light theme. Not thread-safe.
public final class RunPicture implements RunObserver {
  /// The default limit on the number of messages kept.
  public static final int DEFAULT_MESSAGES = 60_000;

  private static final int MAX_LOG_LINES = 2_000;

  private static final String[] SCRIPTS = {"model.js", "layout.js", "draw.js", "input.js"};

  private int nodes;
  private final int clients;
  private final int maxMessages;
  private final List<Lane> lanes = new ArrayList<>();
  private final Map<Long, Arrow> inFlight = new LinkedHashMap<>();
  private final ArrayDeque<Arrow> arrows = new ArrayDeque<>();
  private final Map<String, Integer> types = new LinkedHashMap<>();
  private final JsonArrayBuilder faults = new JsonArrayBuilder();
  private final JsonArrayBuilder calls = new JsonArrayBuilder();
  private final ArrayDeque<String> lines = new ArrayDeque<>();
  private long dropped;
  private long begin;
  private long end;
  private @Nullable SimulationFailure failure;

  /// A message drawn in the diagram. `end` is -1 while the message is in flight.
  private static final class Arrow {
    final long sent;
    final int from;
    final int to;
    final int type;
    final String text;
    long end;
    @Nullable String lost;

    Arrow(long sent, int from, int to, int type, String text) {
      this.sent = sent;
      this.from = from;
      this.to = to;
      this.type = type;
      this.text = text;
      this.end = -1;
    }
  }

  /// The timestamped state changes of one node.
  private static final class Lane {
    final TimelineRows roles = new TimelineRows();
    final TimelineRows logs = new TimelineRows();
    final TimelineRows commits = new TimelineRows();
    final TimelineRows applied = new TimelineRows();
    final TimelineRows fsyncs = new TimelineRows();
    final TimelineRows lifecycleEvents = new TimelineRows();
  }

  /// Creates a recorder that keeps the last [#DEFAULT_MESSAGES] messages.
  ///
  /// @param nodes the number of nodes in the run
  /// @param clients the number of clients in the run
  public RunPicture(int nodes, int clients) {
    this(nodes, clients, DEFAULT_MESSAGES);
  }

  /// Creates a recorder with a custom limit on the number of messages kept.
  public RunPicture(int nodes, int clients, int maxMessages) {

    this.clients = clients;
    this.maxMessages = maxMessages;
    machines(nodes);
  }

  // ---- Recording

  @Override
  public void machines(int count) {
    nodes = count;
    lanes.clear();
    for (int i = 0; i < count; i++) {
      lanes.add(new Lane());
    }
  }

  @Override
  public void message(long id, long sentNanos, int from, int to, String type, String text) {
    extendTimeline(sentNanos);
    int known = types.computeIfAbsent(type, _ -> types.size());
    Arrow arrow = new Arrow(sentNanos, from, to, known, text);
    inFlight.put(id, arrow);
    arrows.add(arrow);
    if (arrows.size() > maxMessages) {
      Arrow oldest = arrows.remove();
      begin = Math.max(begin, oldest.sent);
      dropped++;
    }
  }

  @Override
  public void delivered(long id, long atNanos) {
    extendTimeline(atNanos);
    Arrow arrow = inFlight.remove(id);
    if (arrow != null) {
      arrow.end = atNanos;
    }
  }

  @Override
  public void lost(long id, long atNanos, String why) {
    extendTimeline(atNanos);
    Arrow arrow = inFlight.remove(id);
    if (arrow != null) {
      arrow.end = atNanos;
      arrow.lost = why;
    }
  }

  @Override
  public void role(long atNanos, int slot, String role, long term) {
    Lane lane = lane(atNanos, slot);
    if (lane != null) {
      lane.roles.add(atNanos, JsonArrayBuilder.quote(role), term);
    }
  }

  @Override
  public void log(long atNanos, int slot, long lastIndex, long lastTerm, long durableIndex) {
    Lane lane = lane(atNanos, slot);
    if (lane != null) {
      lane.logs.add(atNanos, lastIndex, lastTerm, durableIndex);
    }
  }

  @Override
  public void commit(long atNanos, int slot, long index) {
    Lane lane = lane(atNanos, slot);
    if (lane != null) {
      lane.commits.add(atNanos, index);
    }
  }

  @Override
  public void applied(long atNanos, int slot, long index) {
    Lane lane = lane(atNanos, slot);
    if (lane != null) {
      lane.applied.add(atNanos, index);
    }
  }

  @Override
  public void forced(long fromNanos, long toNanos, int slot, boolean failed) {
    Lane lane = lane(toNanos, slot);
    if (lane != null) {
      lane.fsyncs.add(fromNanos, JsonArrayBuilder.micros(toNanos), failed);
    }
  }

  @Override
  public void life(long atNanos, int slot, String what) {
    Lane lane = lane(atNanos, slot);
    if (lane != null) {
      lane.lifecycleEvents.add(atNanos, JsonArrayBuilder.quote(what));
    }
  }

  @Override
  public void fault(long atNanos, long untilNanos, String text) {
    extendTimeline(atNanos);
    faults.addRow(
        JsonArrayBuilder.micros(atNanos),
        JsonArrayBuilder.micros(untilNanos),
        JsonArrayBuilder.quote(text));
  }

  @Override
  public void call(long fromNanos, long toNanos, int client, String text, String outcome) {
    extendTimeline(toNanos);
    calls.addRow(
        JsonArrayBuilder.micros(fromNanos),
        JsonArrayBuilder.micros(toNanos),
        client,
        JsonArrayBuilder.quote(text),
        JsonArrayBuilder.quote(outcome));
  }

  @Override
  public void logged(long atNanos, String level, String text) {
    lines.add(String.format(Locale.ROOT, "%10.6f %-5s %s", atNanos / 1e9, level, text));
    if (lines.size() > MAX_LOG_LINES) {
      lines.remove();
    }
  }

  @Override
  public void failed(SimulationFailure violation) {
    failure = violation;
  }

  /// Returns the node's timeline in the diagram. Returns null if the machine is a client, for which
  /// only calls are recorded.
  private @Nullable Lane lane(long atNanos, int slot) {
    extendTimeline(atNanos);
    return slot >= 0 && slot < nodes ? lanes.get(slot) : null;
  }

  private void extendTimeline(long atNanos) {
    end = Math.max(end, atNanos);
  }

  // ---- Rendering

  /// Returns the diagram as a self-contained HTML page.
  ///
  /// @param title the page heading, as plain text
  public String html(String title) {
    StringBuilder script = new StringBuilder();
    for (String part : SCRIPTS) {
      script.append(resource(part)).append('\n');
    }
    // Escape braces in the title, so that the template substitution below cannot mistake part of
    // it for a placeholder.
    return resource("picture.html")
        .replace("{{title}}", escaped(title).replace("{", "&#123;"))
        .replace("{{style}}", resource("picture.css"))
        .replace("{{script}}", script)
        .replace("{{data}}", data());
  }

  /// Writes the HTML page to `file`, creating missing parent directories.
  public void write(Path file, String title) throws IOException {
    Path parent = file.toAbsolutePath().getParent();
    if (parent != null) {
      Files.createDirectories(parent);
    }
    Files.writeString(file, html(title));
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }

  private static String resource(String name) {
    try (InputStream in = RunPicture.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String data() {
    JsonArrayBuilder names = new JsonArrayBuilder();
    for (int i = 1; i <= nodes; i++) {
      names.add(JsonArrayBuilder.quote("n" + i));
    }
    JsonArrayBuilder kinds = new JsonArrayBuilder();
    types.keySet().forEach(type -> kinds.add(JsonArrayBuilder.quote(type)));
    JsonArrayBuilder messages = new JsonArrayBuilder();
    for (Arrow arrow : arrows) {
      String lost = arrow.lost;
      messages.addRow(
          JsonArrayBuilder.micros(arrow.sent),
          arrow.from,
          arrow.to,
          arrow.type,
          // A message that is still in flight has no arrival time.
          arrow.end < 0 ? "null" : JsonArrayBuilder.micros(arrow.end),
          lost == null ? "0" : JsonArrayBuilder.quote(lost),
          JsonArrayBuilder.quote(arrow.text));
    }
    return "{\"nodes\":"
        + names
        + (",\"clients\":" + clients)
        + (",\"begin\":" + JsonArrayBuilder.micros(dropped == 0 ? 0 : begin))
        + (",\"end\":" + JsonArrayBuilder.micros(Math.max(end, begin + 1_000)))
        + (",\"dropped\":" + dropped)
        + (",\"types\":" + kinds)
        + (",\"faults\":" + faults)
        + (",\"calls\":" + calls)
        + (",\"log\":" + JsonArrayBuilder.quote(String.join("\n", lines)))
        + (",\"failure\":" + failureText())
        + laneRows()
        + (",\"messages\":" + messages)
        + "}";
  }

  private String laneRows() {
    JsonArrayBuilder roles = new JsonArrayBuilder();
    JsonArrayBuilder logs = new JsonArrayBuilder();
    JsonArrayBuilder commits = new JsonArrayBuilder();
    JsonArrayBuilder applied = new JsonArrayBuilder();
    JsonArrayBuilder fsyncs = new JsonArrayBuilder();
    JsonArrayBuilder lifecycleEvents = new JsonArrayBuilder();
    for (Lane lane : lanes) {
      roles.add(lane.roles);
      logs.add(lane.logs);
      commits.add(lane.commits);
      applied.add(lane.applied);
      fsyncs.add(lane.fsyncs);
      lifecycleEvents.add(lane.lifecycleEvents);
    }
    return (",\"roles\":" + roles)
        + (",\"logs\":" + logs)
        + (",\"commits\":" + commits)
        + (",\"applied\":" + applied)
        + (",\"forces\":" + fsyncs)
        + (",\"lives\":" + lifecycleEvents);
  }

  /// Returns the failure as JSON. Its time is the end of the run, because a run stops at its first
  /// failure.
  private String failureText() {
    SimulationFailure violation = failure;
    return violation == null
        ? "null"
        : "{\"at\":"
            + JsonArrayBuilder.micros(end)
            + (",\"check\":" + JsonArrayBuilder.quote(violation.check()))
            + (",\"text\":" + JsonArrayBuilder.quote(String.valueOf(violation.getMessage())))
            + "}";
  }
}
