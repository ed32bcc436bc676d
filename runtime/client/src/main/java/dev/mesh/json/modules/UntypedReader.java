package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.deser.std.UntypedObjectDeserializer;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads an {@code Object}, such as a column of a row, as the class that the {@link Trailer} names
 * for its slot. A slot is the name of a field or key, with {@code []} for each list inside it. So a
 * thousand rows need no more than one.
 */
public final class UntypedReader extends UntypedObjectDeserializer {
  private static final long serialVersionUID = 1L;

  /** A trailer can name only these classes, so that stored bytes never choose code. */
  private static final Map<String, Class<?>> CLASSES =
      Stream.<Class<?>>of(
              Byte.class,
              Short.class,
              Long.class,
              Float.class,
              Double.class,
              Character.class,
              BigInteger.class,
              BigDecimal.class,
              byte[].class,
              UUID.class,
              URI.class,
              Instant.class,
              LocalDate.class,
              LocalTime.class,
              LocalDateTime.class,
              OffsetTime.class,
              OffsetDateTime.class,
              ZonedDateTime.class,
              YearMonth.class,
              Duration.class,
              Period.class,
              Date.class,
              java.sql.Date.class,
              java.sql.Time.class,
              Timestamp.class)
          .collect(Collectors.toUnmodifiableMap(Class::getName, it -> it));

  UntypedReader() {
    super((JavaType) null, (JavaType) null);
  }

  public static boolean canRestore(Class<?> type) {
    return CLASSES.containsKey(type.getName());
  }

  @Override
  public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
    String note = noteOf(in, context);
    if (note.equals(AnyCaseMap.NOTE) && in.isExpectedStartObjectToken()) {
      return super.deserialize(in, context, new AnyCaseMap<>());
    }
    Class<?> type = CLASSES.get(note);
    return type == null ? super.deserialize(in, context) : context.readValue(in, type);
  }

  /** Returns what the trailer says about the value at hand, or an empty text. */
  static String noteOf(JsonParser in, DeserializationContext context) {
    return context.getAttribute(Trailer.class) instanceof Trailer trailer
            && in.hasCurrentToken()
            && !in.hasToken(JsonToken.VALUE_NULL)
        ? trailer.classes().getOrDefault(slotOf(in), "")
        : "";
  }

  private static String slotOf(JsonParser in) {
    JsonStreamContext place = in.getParsingContext();
    place = in.currentToken().isStructStart() ? place.getParent() : place;
    int lists = 0;
    for (; place != null && place.inArray(); place = place.getParent()) {
      lists++;
    }
    return (place == null ? "" : Objects.toString(place.getCurrentName(), "")) + "[]".repeat(lists);
  }
}
