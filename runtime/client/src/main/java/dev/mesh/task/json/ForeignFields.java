package dev.mesh.task.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.json.modules.Trees;
import dev.mesh.protocols.Spelling;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.Turns;
import dev.mesh.wire.TypeNotes;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges the fields of a submitted task that {@link NewTask} does not have. A misspelt field is
 * refused. So is a field that holds the task back under the name of another task queue, because the
 * task would run too early. Any other field may be the client's own, and is ignored with a warning,
 * as 0.1 and 0.3 accept it.
 */
public final class ForeignFields {

  private static final Set<String> KNOWN = Wire.fields(NewTask.class);

  /**
   * The fields that are newer than 0.3. A released client may use such a name, or a similar one,
   * for a field of its own, so another shape and a near miss get only the warning.
   */
  private static final Set<String> LATER =
      Stream.concat(
              Wire.fields(Turns.class).stream(),
              Stream.of("tags", NewTask.HEADERS, NewTask.AGAIN, "payloadTypes"))
          .collect(Collectors.toUnmodifiableSet());

  private static final Set<String> RELEASED =
      KNOWN.stream().filter(it -> !LATER.contains(it)).collect(Collectors.toUnmodifiableSet());

  /** Other names for a field, in lower case and without separators. */
  private static final Map<String, String> OTHER_NAMES =
      Map.of(
          "notBefore",
          "notbefore|(initial|start)?delay(ed)?(until)?|eta|countdown|at|when|earliest(start)?"
              + "|(run|start|execute|process|perform|schedule|scheduled|due|available|visible)(at|in|after|for|time|date)",
          "after",
          "after(all|ids|tasks?)|depends(on)?|dependency|dependencies|deps|needs|requires|prerequisites|predecessors?|waitfor|blockedby|upstream",
          "deadline",
          "deadline|ttl|timetolive|notafter|expiry|expiration|expires?(at|in|after)?|validuntil",
          "timeout",
          "(execution|run|task|job|attempt|starttoclose)?timeout|timelimit|max(duration|runtime)",
          "retries",
          "(max|num)?(retries|retry|attempts|tries)|retry(count|limit|policy)",
          "backoff",
          "(retry)?backoff|retry(delay|interval)",
          "limit",
          "(max)?concurren(cy|t)(key|limit)?|ratelimit|throttle",
          "capabilities",
          "requirements|requiredcapabilities",
          "notify",
          "(notify|callback|webhook)(url|uri)?",
          "id",
          "(idempotency|dedup|dedupe|deduplication|unique|singleton)(key|id)");

  /** The names among these that can only mean a later start. */
  private static final Pattern HOLDING_BACK =
      Pattern.compile(
          "notbefore|(initial|start)?delay(ed)?(until)?|countdown|earlieststart|cron"
              + "|(run|start|execute|process|perform|schedule|scheduled)(at|in|after|for)"
              + "|after(all|ids|tasks?)|dependson|predecessors?|waitfor|blockedby");

  /** A smaller number is a duration, and no time in seconds since 1970. */
  private static final long FIRST_EPOCH_SECOND = 1_000_000_000;

  private static final Pattern REPETITION = Pattern.compile("cron|schedule|every|repeat|interval");
  private static final Pattern UNIT =
      Pattern.compile("(?<=.)(ms|millis|milliseconds|secs?|seconds|minutes|hours)$");

  private static final String UPGRADE = "finish the upgrade first, so that all peers have 0.4";

  /**
   * The outcome for tags, a tenant and headers, which an older client may send as its own fields.
   */
  public enum TagUse {
    /** The task is refused if it cannot have them. */
    REQUIRED,
    IF_VALID,
    /** The mesh is at feature level 2. */
    WITHOUT_HEADERS,
    /** The mesh is below feature level 2. */
    UNSUPPORTED;

    /** Returns the outcome at a feature level, for a sender that does not insist. */
    public static TagUse at(int level) {
      return !Behaviour.TAGS.isAt(level)
          ? UNSUPPORTED
          : Behaviour.HEADERS.isAt(level) ? IF_VALID : WITHOUT_HEADERS;
    }
  }

  private ForeignFields() {}

  /** Removes the client's own fields from a task. Returns the warning, if there were any. */
  public static Optional<String> removeOwn(ObjectNode task, TagUse use, Instant now) {
    if (hasOnlyReleasedFields(task)) {
      return Optional.empty();
    }
    List<String> warnings = new ArrayList<>();
    List<String> unknown = new ArrayList<>();
    for (Map.Entry<String, JsonNode> field : List.copyOf(task.properties())) {
      String name = field.getKey();
      if (!isOwn(field, now)
          || (use == TagUse.REQUIRED && Set.of("tags", NewTask.HEADERS).contains(name))) {
        continue;
      } else if (LATER.contains(name)) {
        warnings.add(
            "'%s' is not %s, so it is ignored; correct it, or put it into the payload"
                .formatted(name, shapeOf(name)));
      } else {
        unknown.add(name);
      }
      task.remove(name);
    }
    if (use != TagUse.REQUIRED) {
      for (String name : List.of("tags", "fairTenant", "fairWeight", NewTask.HEADERS)) {
        Optional<String> why =
            task.hasNonNull(name) ? whyIgnored(task, name, use) : Optional.empty();
        why.ifPresent(it -> warnings.add("'%s' is ignored: %s".formatted(name, it)));
        why.ifPresent(any -> task.remove(name));
      }
    }
    if (!unknown.isEmpty()) {
      warnings.add(warningOf(unknown));
    }
    return Optional.of(String.join("; ", warnings)).filter(it -> !it.isEmpty());
  }

  private static boolean hasOnlyReleasedFields(ObjectNode task) {
    for (Map.Entry<String, JsonNode> field : task.properties()) {
      if (!RELEASED.contains(field.getKey())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns why the task cannot have its tags, headers, tenant or weight, which have their shape.
   */
  private static Optional<String> whyIgnored(ObjectNode task, String name, TagUse use) {
    JsonNode value = task.get(name);
    if (name.equals("tags")) {
      return use == TagUse.UNSUPPORTED && !value.isEmpty()
          ? Optional.of("peers of 0.3 know no tags; " + UPGRADE)
          : Tags.refusal(textsOf(value));
    } else if (name.equals(NewTask.HEADERS)) {
      return use != TagUse.IF_VALID && !value.isEmpty()
          ? Optional.of(
              "peers of 0.4 know no headers; finish the upgrade first, so that all peers have 0.5")
          : new Headers(textsOf(value)).refusal();
    } else if (use == TagUse.UNSUPPORTED) {
      return Optional.of("peers of 0.3 know no tenants; " + UPGRADE);
    }
    try {
      Wire.parse("a task", task.objectNode().setAll(tenantOf(task, name)), Turns.class);
      return Optional.empty();
    } catch (InvalidTaskException | WireException invalid) {
      return Optional.of(invalid.getMessage());
    }
  }

  private static Map<String, String> textsOf(JsonNode object) {
    return object
        .propertyStream()
        .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().asText()));
  }

  /** Returns a field of the tenant, together with the tenant's name. */
  private static Map<String, JsonNode> tenantOf(ObjectNode task, String field) {
    return task.propertyStream()
        .filter(it -> it.getKey().equals(field) || it.getKey().equals("fairTenant"))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static String warningOf(List<String> unknown) {
    String remedy =
        unknown.stream()
            .flatMap(it ->
                remedy(it)
                    .or(() -> laterFieldLike(it).map("did you mean '%s'?"::formatted))
                    .stream())
            .findFirst()
            .orElse("leave it out, or put it into the payload");
    return "a task has no field '%.200s', so it is ignored; %s"
        .formatted(String.join("', '", unknown), remedy);
  }

  /** Returns the later field that a name resembles or ends: {@code key} ends {@code serialKey}. */
  private static Optional<String> laterFieldLike(String name) {
    return Spelling.nearest(name, LATER)
        .or(() ->
            LATER.stream()
                .filter(
                    it -> it.replaceFirst("^(serial|fair|task|start)", "").equalsIgnoreCase(name))
                .findAny());
  }

  /** Returns whether a task may be accepted without a field. */
  public static boolean isOwn(Map.Entry<String, JsonNode> field, Instant now) {
    if (LATER.contains(field.getKey())) {
      return !field.getValue().isNull() && !hasShape(field.getKey(), field.getValue());
    }
    return !KNOWN.contains(field.getKey())
        && Spelling.nearest(field.getKey(), RELEASED).isEmpty()
        && !holdsBack(field, now);
  }

  /** Returns whether a field is a misspelt one without which the task still starts in time. */
  public static boolean isHarmlessTypo(Map.Entry<String, JsonNode> field, Instant now) {
    return !KNOWN.contains(field.getKey())
        && !holdsBack(field, now)
        && Spelling.nearest(field.getKey(), RELEASED)
            .filter(it -> !Set.of("notBefore", "after", "afterAny").contains(it))
            .isPresent();
  }

  /** Null, 0, false, [] and a time that has passed hold nothing back. */
  private static boolean holdsBack(Map.Entry<String, JsonNode> field, Instant now) {
    return HOLDING_BACK.matcher(plain(field.getKey())).matches()
        && !Trees.isUnset(field.getValue())
        && !hasPassed(field.getValue(), now);
  }

  /** Understands RFC 3339, and seconds or milliseconds since 1970. */
  private static boolean hasPassed(JsonNode time, Instant now) {
    if (time.isNumber()) {
      double seconds = time.asDouble() / (time.asDouble() < 1_000 * FIRST_EPOCH_SECOND ? 1 : 1_000);
      return seconds >= FIRST_EPOCH_SECOND && seconds <= now.getEpochSecond() + 1;
    }
    try {
      return !OffsetDateTime.parse(time.asText()).toInstant().isAfter(now);
    } catch (DateTimeParseException noTime) {
      return false;
    }
  }

  private static boolean hasShape(String field, JsonNode value) {
    return switch (field) {
      case "limits" ->
          value.isArray() && value.valueStream().allMatch(it -> it.has("key") && it.has("max"));
      case "tags", NewTask.HEADERS ->
          value.isObject() && value.valueStream().allMatch(JsonNode::isTextual);
      case "fairWeight" -> value.isIntegralNumber();
      case NewTask.AGAIN -> true; // an ignored value would return the earlier result

      case "payloadTypes" -> TypeNotes.isValid(value.asText());
      default -> value.isTextual();
    };
  }

  private static String shapeOf(String field) {
    return switch (field) {
      case "limits" -> "an array of objects with 'key' and 'max'";
      case "tags", NewTask.HEADERS -> "an object of strings";
      case "fairWeight" -> "a whole number";
      case "payloadTypes" -> "a library's notes on types";
      default -> "a string";
    };
  }

  /** Refuses a field that another task queue has, and names the right one. */
  static void refuseRequests(JsonNode task) {
    for (Map.Entry<String, JsonNode> field : task.properties()) {
      Optional<String> remedy =
          KNOWN.contains(field.getKey()) || Trees.isUnset(field.getValue())
              ? Optional.empty()
              : remedy(field.getKey());
      if (remedy.isPresent()) {
        throw new WireException(
            "a task has no field '%.100s'; %s".formatted(field.getKey(), remedy.get()));
      }
    }
  }

  /** Returns a name in lower case, without separators and without a unit. */
  private static String plain(String field) {
    return UNIT.matcher(field.toLowerCase(Locale.ROOT).replace("_", "").replace("-", ""))
        .replaceFirst("");
  }

  /** Returns what to write in place of a field that another task queue has. */
  private static Optional<String> remedy(String field) {
    String name = plain(field);
    if (REPETITION.matcher(name).matches()) {
      return Optional.of("use 'notBefore' for one later run, or a schedule for several");
    }
    return OTHER_NAMES.entrySet().stream()
        .filter(it -> name.matches(it.getValue()))
        .findAny()
        .map(it -> "did you mean '%s'?".formatted(it.getKey()));
  }
}
