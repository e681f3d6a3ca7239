package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.config.AddressParser;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The listed hosts, and the settings that decide with them what each group's membership should be.
///
/// @param hosts sorted by ID
/// @param voters the number of voters of each group, or 0 for all hosts
/// @param featureLevel the level to reach, or 0 to raise none
public record HostList(Map<NodeId, Host> hosts, int voters, int featureLevel) {
  static final int MIN_HOSTS = 3;

  /// Leaves room in a membership for replacements, which list an ID twice.
  static final int MAX_HOSTS = Membership.MAX_MEMBERS - 8;

  /// Raise it if [#votersOf] changes, so that hosts of different releases disagree.
  private static final int PLACEMENT_VERSION = 1;

  private static final Pattern ENTRY = Pattern.compile("([^= ]+)=([^= ]+)(?: (?i:zone)=([^= ]+))?");
  private static final String QUOTE = "[\"'\u2018\u2019\u201C\u201D]";
  private static final Pattern QUOTED = Pattern.compile(QUOTE + "(.+)" + QUOTE);
  private static final int MAX_ENTRY_LENGTH = 500;

  /// A listed host. Its zone is empty if the list gives none.
  public record Host(String address, String zone) {}

  /// Throws [IllegalArgumentException], naming the line, if the text is not a valid list.
  static Map<NodeId, Host> parse(String sourceName, String text) {
    return parse(sourceName, text, _ -> {});
  }

  /// Also reports the entries that are valid, but look wrong.
  static Map<NodeId, Host> parse(String sourceName, String text, Consumer<String> warnings) {
    Map<NodeId, Host> hosts = new TreeMap<>();
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      for (String entry : lines.get(i).split("#", 2)[0].split(",", -1)) {
        String place = sourceName + ", line " + (i + 1) + ": ";
        try {
          parseEntry(
              entry.replaceAll("\\h+", " ").replaceAll(" ?= ?", "=").strip(),
              hosts,
              warning -> warnings.accept(place + warning));
        } catch (IllegalArgumentException e) {
          throw new IllegalArgumentException(place + e.getMessage(), e);
        }
      }
    }
    require(
        hosts.size() >= MIN_HOSTS,
        sourceName + " lists only " + hosts.keySet() + ": list at least three hosts");
    return hosts;
  }

  private static void parseEntry(String entry, Map<NodeId, Host> hosts, Consumer<String> warnings) {
    if (entry.isEmpty()) {
      return;
    }
    require(entry.length() <= MAX_ENTRY_LENGTH, "the entry is too long: write ID=HOST:PORT");
    Matcher parts = ENTRY.matcher(entry);
    require(parts.matches(), "'" + entry + "' is invalid: write ID=HOST:PORT [zone=NAME]");
    NodeId id = NodeId.of(parts.group(1));
    require(!hosts.containsKey(id), "'" + id + "' is listed twice: remove one entry");
    require(hosts.size() < MAX_HOSTS, "list at most " + MAX_HOSTS + " hosts");
    String address = parseAddress(parts.group(2), hosts.values(), warnings);
    String zone = Objects.requireNonNullElse(parts.group(3), "");
    // Zones stay as written, because hosts of all releases must compute the same placement.
    hosts.values().stream()
        .map(Host::zone)
        .filter(other -> !other.equals(zone) && looseForm(other).equals(looseForm(zone)))
        .findFirst()
        .ifPresent(other ->
            warnings.accept(
                "'" + zone + "' and '" + other + "' are different zones: spell them alike"));
    hosts.put(id, new Host(address, zone));
  }

  private static String looseForm(String zone) {
    return unquote(zone).toLowerCase(Locale.ROOT);
  }

  private static String parseAddress(
      String written, Collection<Host> others, Consumer<String> warnings) {
    String address = unquote(written);
    String subject = "the address '" + address + "' ";
    require(
        others.stream().noneMatch(other -> other.address().equals(address)),
        subject + "is listed twice: give each host its own");
    String problem = AddressParser.problem(address);
    require(problem == null, subject + problem);
    if (AddressParser.isWildcard(address)) {
      warnings.accept(
          subject + "is a wildcard, which other machines cannot reach: use the host's name");
    } else if (!address.replaceAll(QUOTE, "").equals(address)) {
      warnings.accept(subject + "contains a quote: remove it");
    }
    return address;
  }

  private static String unquote(String text) {
    Matcher quoted = QUOTED.matcher(text);
    return quoted.matches() ? quoted.group(1) : text;
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }

  /// Returns the listed address, or null if the host is not listed.
  @Nullable String address(NodeId id) {
    Host host = hosts.get(id);
    return host == null ? null : host.address();
  }

  /// Returns the hosts that should vote in a group. Rendezvous hashing ranks the hosts, so every
  /// host computes the same result, and a new host displaces only its share of the replicas. Each
  /// voter is the best host of the zones that have the fewest voters so far.
  public SortedSet<NodeId> votersOf(GroupId group) {
    List<NodeId> candidates = new ArrayList<>(hosts.keySet());
    if (voters == 0 || voters >= candidates.size()) {
      return new TreeSet<>(candidates);
    }
    SortedSet<NodeId> chosen = new TreeSet<>();
    Comparator<NodeId> best =
        Comparator.comparingLong(
                (NodeId id) -> chosen.stream().filter(one -> zone(one).equals(zone(id))).count())
            .thenComparingLong(id -> hash(group + "=" + id));
    while (chosen.size() < voters) {
      chosen.add(Collections.min(candidates, best));
      candidates.removeAll(chosen);
    }
    return chosen;
  }

  private String zone(NodeId id) {
    return Objects.requireNonNull(hosts.get(id)).zone();
  }

  /// Returns the membership with which the given listed hosts bootstrap a group.
  public Membership initialMembers(Collection<NodeId> ids) {
    List<Member> members =
        ids.stream().map(id -> Member.voter(id, Objects.requireNonNull(address(id)))).toList();
    return new Membership(members, GroupSettings.defaults())
        .withFeatureLevel(featureLevel == 0 ? Membership.FEATURE_LEVEL : featureLevel);
  }

  /// Hashes what hosts must agree on. Addresses are omitted, because they do not choose voters.
  public long digest() {
    StringBuilder text = new StringBuilder(PLACEMENT_VERSION + " " + voters + " " + featureLevel);
    hosts.forEach((id, host) -> text.append(' ').append(id).append('=').append(host.zone()));
    return hash(text.toString());
  }

  /// Like [#digest()], but also covers a sorted set of hosts.
  public long digest(Set<NodeId> others) {
    return hash(digest() + " " + others);
  }

  /// FNV-1a, followed by MurmurHash3's finalizer, because FNV ranks similar names alike.
  private static long hash(String text) {
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
    }
    hash = (hash ^ (hash >>> 33)) * 0xff51afd7ed558ccdL;
    hash = (hash ^ (hash >>> 33)) * 0xc4ceb9fe1a85ec53L;
    return hash ^ (hash >>> 33);
  }
}
