package dev.mesh.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.mesh.json.roundtrip.WrittenValue;
import java.io.IOException;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Calendar;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Writes and reads the forms in {@code runtime/conformance/values.json}, which all libraries share.
 */
class OtherLanguagesTest {
  private static final Instant TIME = Instant.parse("2027-03-01T00:00:00.123Z");

  record Holder<T>(T it) {}

  enum Colour {
    RED
  }

  sealed interface Shape {}

  record Point(int x, int y) implements Shape {}

  record Circle(int radius) implements Shape {}

  private record Sample(Object value, Type type) {}

  private static Sample of(Object value) {
    return new Sample(value, value.getClass());
  }

  private static <T> Sample of(T value, TypeReference<T> type) {
    return new Sample(value, type.getType());
  }

  private static Sample sample(String name) {
    return switch (name) {
      case "text" -> of("Zoë");
      case "boolean" -> of(true);
      case "integer" -> of(42);
      case "long" -> of(42L);
      case "big integer" -> of(BigInteger.TWO.pow(70));
      case "fraction" -> of(0.1);
      case "decimal" -> of(new BigDecimal("12345678901234567890.15"));
      case "small decimal" -> of(new BigDecimal("10.5"));
      case "not a number" -> of(Double.NaN);
      case "absent" -> of(Optional.empty(), new TypeReference<Optional<String>>() {});
      case "bytes" -> of(new byte[] {0, -1, 62});
      case "uuid" -> of(UUID.fromString("00000000-0000-4000-8000-000000000001"));
      case "url" -> of(URI.create("https://example.org/a"));
      case "enum" -> of(Colour.RED);
      case "instant" -> of(TIME);
      case "offset time" -> of(TIME.atOffset(ZoneOffset.ofHours(1)));
      case "zoned time" -> of(TIME.atZone(ZoneId.of("Europe/Berlin")));
      case "old date" -> of(Date.from(TIME));
      case "calendar" ->
          new Sample(
              new Calendar.Builder()
                  .setTimeZone(TimeZone.getTimeZone("UTC"))
                  .setInstant(TIME.toEpochMilli())
                  .build(),
              Calendar.class);
      case "timestamp" -> of(Timestamp.from(TIME));
      case "day" -> of(LocalDate.of(2027, 3, 1));
      case "time of day" -> of(LocalTime.of(9, 30));
      case "local time" -> of(LocalDateTime.of(2027, 3, 1, 9, 30));
      case "duration" -> of(Duration.ofMillis(90_500));
      case "list" -> of(List.of(2, 1), new TypeReference<List<Integer>>() {});
      case "numbers" -> of(new double[] {1, 0.5});
      case "set" -> of(Set.of("a", "b"), new TypeReference<Set<String>>() {});
      case "map" -> of(Map.of("a", 1), new TypeReference<Map<String, Integer>>() {});
      case "number keys" -> of(Map.of(7, "a"), new TypeReference<Map<Integer, String>>() {});
      case "record keys" ->
          of(Map.of(new Point(1, 2), "a"), new TypeReference<Map<Point, String>>() {});
      case "union" -> new Sample(new Point(1, 2), Shape.class);
      case "row" -> of(Map.of("id", 7), new TypeReference<Map<String, Object>>() {});
      case "tree" -> of(MeshJson.read("{\"a\":[1,null]}".getBytes(UTF_8), JsonNode.class));
      default -> throw new AssertionError("Java has no sample for " + name);
    };
  }

  @Test
  void writesItsFormAndReadsAll() throws IOException {
    TypeFactory types = TypeFactory.defaultInstance();
    MeshJson.read(Files.readAllBytes(Path.of("../conformance/values.json")), JsonNode.class)
        .forEachEntry((name, forms) -> {
          Sample sample = sample(name);
          Type type =
              types.constructParametricType(Holder.class, types.constructType(sample.type()));
          WrittenValue written =
              WrittenValue.of(
                  new Holder<>(sample.value()), Optional.of(type), WrittenValue.Classes.KEPT);
          assertEquals(Optional.empty(), written.loss(), name);
          // Any other byte, also of a note, would make a repeated signal of 0.6 a conflict.
          assertEquals(held(forms.get("java")), written.bytes().asUtf8(), name);
          for (JsonNode form : forms) {
            Holder<?> read = MeshJson.read(held(form).getBytes(UTF_8), type);
            assertArrayEquals(
                new Object[] {withoutZone(sample.value())},
                new Object[] {withoutZone(read.it())},
                name + form);
          }
        });
  }

  private static String held(JsonNode form) {
    return "{\"it\":%s}".formatted(form.asText());
  }

  private static Object withoutZone(Object value) {
    if (value instanceof ZonedDateTime it) {
      return it.toInstant();
    }
    return value instanceof OffsetDateTime it ? it.toInstant() : value;
  }

  @Test
  void refusesAListThatIsNoMap() {
    for (String it :
        List.of("[]", "[1]", "[[]]", "[[1]]", "[[1,2,3]]", "[[1,2],3]", "[[1,2],[1,3]]")) {
      assertThrows(
          IllegalArgumentException.class, () -> MeshJson.read(it.getBytes(UTF_8), Map.class), it);
    }
  }
}
