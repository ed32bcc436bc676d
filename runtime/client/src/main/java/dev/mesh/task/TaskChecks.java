package dev.mesh.task;

import dev.mesh.protocols.Names;
import dev.mesh.protocols.placement.WantedCapability;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Tags;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks the parts of a {@link Task}. Each check throws an {@link InvalidTaskException} that gives
 * the value and its bounds.
 */
final class TaskChecks {
  private static final int MAX_ID_LENGTH = 200;
  private static final int MAX_DERIVED_ID_LENGTH = 250;
  private static final int MAX_NAME_LENGTH = 100;
  private static final Duration LONGEST_WAIT = Duration.ofDays(30);
  private static final Duration SHORTEST_PERIOD = Duration.ofMillis(100);
  private static final Duration LONGEST_PERIOD = Duration.ofDays(1);

  /**
   * The latest time of a task. Its milliseconds fit into a long, unlike those of {@link
   * Instant#MAX}.
   */
  private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

  private TaskChecks() {}

  static String checkId(String id) {
    if (!Names.isValid(id, MAX_ID_LENGTH, "._:~-") && !isDerived(id)) {
      throw new InvalidTaskException(
          "task id '%s' is not 1 to 200 letters, digits, '.', '_', ':', '~' or '-'; leave it out to get one"
              .formatted(brief(id)));
    }
    return id;
  }

  /** Allows one character more than the longest id has, for the colon before a child's name. */
  static void checkIdPrefix(String start) {
    if (!Names.isValid(start, MAX_DERIVED_ID_LENGTH + 1, "._:~-")) {
      throw new InvalidTaskException(
          "no task id starts with '%s'; use only letters, digits, '.', '_', ':', '~' or '-'"
              .formatted(brief(start)));
    }
  }

  /** The mesh derives ids by adding a colon and a suffix, so such ids may be longer. */
  private static boolean isDerived(String id) {
    return Names.isValid(id, MAX_DERIVED_ID_LENGTH, "._:~-") && id.contains(":");
  }

  static void checkTimeout(Duration timeout) {
    if (timeout.compareTo(SHORTEST_PERIOD) < 0 || timeout.compareTo(LONGEST_WAIT) > 0) {
      throw new InvalidTaskException(
          "the timeout %s is not in 100 ms to 30 days; leave it out if there is no limit"
              .formatted(timeout));
    }
  }

  static void checkBackoff(Duration first, Duration longest) {
    if (first.compareTo(Duration.ofMillis(1)) < 0
        || longest.compareTo(first) < 0
        || longest.compareTo(LONGEST_WAIT) > 0) {
      throw new InvalidTaskException(
          "the back-off is from %s to %s; choose 1 ms to 30 days, the shorter pause first"
              .formatted(first, longest));
    }
  }

  static String checkName(String what, String name) {
    if (!Names.isValid(name, MAX_NAME_LENGTH, "._-")) {
      throw new InvalidTaskException(
          "%s '%s' is not 1 to 100 letters, digits, '.', '_' or '-'".formatted(what, brief(name)));
    }
    return name;
  }

  static void checkRange(String name, int value, int low, int high) {
    if (value < low || value > high) {
      throw new InvalidTaskException("%s %d is not in %d to %d".formatted(name, value, low, high));
    }
  }

  static List<String> checkCapabilities(List<String> capabilities) {
    if (capabilities.size() > Task.MAX_CAPABILITIES) {
      throw new InvalidTaskException(
          "%d capabilities are too many; a task may ask for up to %d"
              .formatted(capabilities.size(), Task.MAX_CAPABILITIES));
    }
    capabilities.forEach(TaskChecks::checkCapability);
    return capabilities;
  }

  private static void checkCapability(String text) {
    if (WantedCapability.parse(text).isEmpty()) {
      throw new InvalidTaskException(
          "capability '%s' is not NAME[:required|:preferred][:WEIGHT]; use 1 to 100 letters, digits, '.', '_' or '-' for the name, and 1 to 100 for the weight"
              .formatted(brief(text)));
    }
  }

  static List<String> checkAvoided(List<String> peers) {
    checkRange("the number of avoided peers", peers.size(), 0, Task.MAX_AVOIDED);
    peers.forEach(id -> checkName("peer", id));
    return peers;
  }

  static void checkTime(String name, Optional<Instant> time) {
    if (time.filter(it -> it.isAfter(LATEST) || it.isBefore(Instant.EPOCH)).isPresent()) {
      throw new InvalidTaskException(
          "%s %s is not in the years 1970 to 9999; leave it out if there is no such limit"
              .formatted(name, time.get()));
    }
  }

  static void checkLimit(String key, int max, Optional<Duration> per) {
    checkName("limit", key);
    checkRange("the limit '" + key + "' of", max, 1, Integer.MAX_VALUE);
    if (per.filter(it -> it.compareTo(SHORTEST_PERIOD) < 0 || it.compareTo(LONGEST_PERIOD) > 0)
        .isPresent()) {
      throw new InvalidTaskException(
          "the limit '%s' is for %s; choose 100 ms to one day".formatted(key, per.get()));
    }
  }

  /** Checks that the ids of a task's notification and of its runs for an agreement are valid. */
  static void checkDerivedIds(String id, Task.PeerChoice peer, Relations relations) {
    if (relations.notifyUrl().isPresent()) {
      checkId(id + Task.NOTIFY_SUFFIX);
    }
    peer.agreement().ifPresent(it -> checkId(id + Agreement.LONGEST_RUN_SUFFIX));
  }

  /** Returns a sorted copy. Tags are null in the JSON that an application has stored with 0.3. */
  static Map<String, String> checkTags(Map<String, String> tags) {
    if (tags == null || tags.isEmpty()) {
      return Map.of();
    }
    tags.forEach((name, value) -> {
      if (name == null || value == null) {
        throw new InvalidTaskException(
            "the tag %s=%s has a null; give it a name and a value".formatted(name, value));
      }
    });
    Tags.refusal(tags)
        .ifPresent(why -> {
          throw new InvalidTaskException(why);
        });
    return Tags.of(tags).all();
  }

  /**
   * Returns a sorted copy. Headers are null in the JSON that an application has stored with 0.4.
   */
  static Map<String, String> checkHeaders(Map<String, String> given) {
    if (given == null || given.isEmpty()) {
      return Map.of();
    }
    given.forEach((name, value) -> {
      if (name == null || value == null) {
        throw new InvalidTaskException(
            "the header '%s' has a null; give it a name and a value, or leave it out"
                .formatted(name));
      }
    });
    Headers headers = new Headers(given);
    headers
        .refusal()
        .ifPresent(why -> {
          throw new InvalidTaskException(why);
        });
    return headers.all();
  }

  static Map<String, String> plus(Map<String, String> present, String name, String value) {
    Map<String, String> all = new HashMap<>(present);
    all.put(name, value);
    return all;
  }

  static void checkKeyTime(String what, Duration time) {
    if (time.compareTo(SHORTEST_PERIOD) < 0 || time.compareTo(Duration.ofDays(36_500)) > 0) {
      throw new InvalidTaskException(
          "the key's %s %s is not in 100 ms to 100 years".formatted(what, time));
    }
  }

  static void checkTurns(Turns turns, Task.PeerChoice peer, Relations relations) {
    if (peer.agreement().isPresent() && (turns.key().isPresent() || !turns.limits().isEmpty())) {
      throw new InvalidTaskException(
          "a verified task cannot have a key or several limits; start it as the child of a task that has them");
    } else if (turns.limits().isEmpty()) {
      return;
    }
    List<String> keys =
        Stream.concat(relations.limit().stream(), turns.limits().stream())
            .map(Task.Limit::key)
            .toList();
    if (Set.copyOf(keys).size() < keys.size()) {
      throw new InvalidTaskException(
          "the limits %s have one key twice; give each a key of its own".formatted(keys));
    }
  }

  /** Returns the beginning of a text, for error messages. */
  static String brief(String text) {
    return text.length() <= 60 ? text : text.substring(0, 60) + "...";
  }

  static String checkRequestId(String id) {
    return checkName("the request id", id);
  }

  /** These options refer to tasks by their ids, and could take an earlier task for the new one. */
  static void checkAgain(
      String id, TaskMetadata metadata, Task.PeerChoice peer, Relations relations) {
    if (metadata.startAgain().isPresent()
        && (!relations.after().isEmpty()
            || peer.agreement().isPresent()
            || metadata.turns().mode().isPresent())) {
      throw new InvalidTaskException(
          "task '%s' cannot have 'again' with after, agree, debounce or singleton; leave that out, or choose a new id"
              .formatted(id));
    }
  }
}
