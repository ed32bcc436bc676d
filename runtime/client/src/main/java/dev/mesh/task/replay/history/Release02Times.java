package dev.mesh.task.replay.history;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Release 0.2 wrote a time with a zone or an offset as seconds, and later ones write a text. */
public final class Release02Times {

  private static final int MAX_TIME_FIELDS = 6;

  private Release02Times() {}

  /**
   * Returns up to 64 forms that 0.2 may have written for the object behind {@code json}, the first
   * of which is unchanged. A {@code String} may look like a time, so each field that does is tried
   * in both forms.
   */
  public static Stream<JsonNode> forms(JsonNode json) {
    List<String> fields = new ArrayList<>();
    withSeconds(json.deepCopy(), "", field -> !fields.contains(field) && fields.add(field));
    // Bit N of a choice stands for field N. The last bit stands for all further fields, too.
    return IntStream.range(0, 1 << Math.min(fields.size(), MAX_TIME_FIELDS))
        .mapToObj(choice -> {
          Predicate<String> isTime =
              field -> (choice >> Math.min(fields.indexOf(field), MAX_TIME_FIELDS - 1) & 1) == 1;
          return withSeconds(json.deepCopy(), "", isTime);
        });
  }

  private static JsonNode withSeconds(JsonNode json, String field, Predicate<String> isTime) {
    if (json instanceof ObjectNode object) {
      object
          .properties()
          .forEach(
              it -> it.setValue(withSeconds(it.getValue(), field + "/" + it.getKey(), isTime)));
    } else if (json instanceof ArrayNode array) {
      for (int i = 0; i < array.size(); i++) {
        array.set(i, withSeconds(array.get(i), field, isTime));
      }
    } else if (json.isTextual()) {
      return secondsOf(json.textValue()).filter(any -> isTime.test(field)).orElse(json);
    }
    return json;
  }

  /** Returns the number that Jackson writes for a time; empty if the text is no time. */
  private static Optional<JsonNode> secondsOf(String text) {
    try {
      Instant time = ZonedDateTime.parse(text).toInstant();
      String nanos =
          time.equals(Instant.EPOCH) ? "0" : ("" + (1_000_000_000 + time.getNano())).substring(1);
      return Optional.of(new DecimalNode(new BigDecimal(time.getEpochSecond() + "." + nanos)));
    } catch (DateTimeParseException noTime) {
      return Optional.empty();
    }
  }
}
