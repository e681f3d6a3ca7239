package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.RecordText;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// A core with a virtual clock, and a parser for the shorthand used in scenario files.
final class ScenarioCoreHarness {
  private static final Pattern SHORT_PEER =
      Pattern.compile("\\b(to|peer|votedFor)=n([0-9a-f]+)(?![#0-9a-f])");

  private final RaftCore core;
  private long now;
  private long timeBase;
  private long writeBase;

  ScenarioCoreHarness(RaftCore core) {
    this.core = core;
  }

  CoreStatus status() {
    return core.status();
  }

  List<Effect> step(Input input) {
    List<Effect> effects = new ArrayList<>();
    core.step(input, now, effects);
    return effects;
  }

  void advance(long nanos) {
    now += nanos;
  }

  /// Marks the end of a scenario's setup. From here on, the scenario counts time from now, and
  /// numbers disk writes from the given one.
  void begin(long durableWrite) {
    timeBase = now;
    writeBase = durableWrite;
  }

  /// Returns a node's default data directory ID, which for node nX is the hexadecimal number X.
  static Incarnation incarnationOf(NodeId id) {
    return new Incarnation(0, Long.parseLong(id.value().substring(1), 16));
  }

  static Peer peerOf(NodeId id) {
    return new Peer(id, incarnationOf(id));
  }

  /// Adds the default data directory ID to each peer that the scenario text gives only by node ID,
  /// such as n2.
  static String withPeers(String text) {
    return SHORT_PEER.matcher(text).replaceAll("$1=n$2#$2");
  }

  static long nanos(String duration) {
    return ((Effect.WakeAt) RecordText.read("WakeAt deadlineNanos=" + duration, Effect.class))
        .deadlineNanos();
  }

  /// Parses an input. A bare message is shorthand for an [Input.Receive] from its sender.
  Input input(String text) {
    if (RecordText.namesOf(Message.class).containsKey(text.split(" ", 2)[0])) {
      Message message = RecordText.read(text, Message.class);
      return new Input.Receive(message, incarnationOf(message.from()));
    }
    Input input =
        RecordText.read(text.startsWith("Transfer") ? text : withPeers(text), Input.class);
    if (input instanceof Input.Durable in) {
      return new Input.Durable(in.write() + writeBase);
    } else if (input instanceof Input.WriteFailed in) {
      return new Input.WriteFailed(in.write() + writeBase);
    }
    return input;
  }

  /// Parses an expected effect. Its sender and term default to those of this node.
  Effect effect(String text) {
    String own = "from=" + status().self() + " term=" + status().term() + " ";
    String full = text;
    if (text.startsWith("SendEntries ") && !text.contains(" term=")) {
      full = text + " term=" + status().term();
    } else if (text.startsWith("Send ") && !text.contains("{from=")) {
      full = text.replaceFirst("message=(\\w+)\\{", "message=$1{" + own);
    }
    return RecordText.read(withPeers(full), Effect.class);
  }

  /// Returns the effect with times and write numbers relative to the start of the scenario.
  Effect relative(Effect effect) {
    return switch (effect) {
      case Effect.WakeAt e -> new Effect.WakeAt(e.deadlineNanos() - timeBase);
      case Effect.SaveBallot e ->
          new Effect.SaveBallot(e.write() - writeBase, e.term(), e.votedFor());
      case Effect.Append e ->
          new Effect.Append(e.write() - writeBase, e.first(), e.count(), e.replicatedTime());
      case Effect.AppendOwn e ->
          new Effect.AppendOwn(e.write() - writeBase, e.id(), e.membership(), e.replicatedTime());
      case Effect.Send e ->
          new Effect.Send(e.to(), e.message(), Math.max(0, e.afterWrite() - writeBase));
      default -> effect;
    };
  }
}
