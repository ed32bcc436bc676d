package dev.mesh.json.modules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.time.LocalDate;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Refuses the values that Jackson would change to fit a type, such as 19.99 for a {@code long}.
 * Where the type leaves the choice, a fraction is a {@code Double} if that has all its digits, and
 * otherwise a {@code BigDecimal}.
 *
 * <p>Jackson's own switch goes too far: it also refuses 20.0 for a {@code long}.
 */
final class ExactReader extends DelegatingDeserializer {
  private static final long serialVersionUID = 1L;

  private static final Set<Class<?>> WHOLE =
      Set.of(
          short.class,
          Short.class,
          int.class,
          Integer.class,
          long.class,
          Long.class,
          BigInteger.class,
          OptionalInt.class,
          OptionalLong.class,
          AtomicInteger.class,
          AtomicLong.class);
  private static final Set<Class<?>> BYTES = Set.of(byte.class, Byte.class);
  private static final Set<Class<?>> FLOATS = Set.of(float.class, Float.class);
  private static final Set<Class<?>> DOUBLES =
      Set.of(double.class, Double.class, OptionalDouble.class);
  private static final Set<Class<?>> BOOLEANS = Set.of(boolean.class, Boolean.class);

  /** Jackson reads the numbers in an {@code Object} with the reader of {@code Number}. */
  private static final Set<Class<?>> OTHERS = Set.of(char.class, Number.class, LocalDate.class);

  private static final Pattern AFTER_MIDNIGHT =
      Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[0:.]*[1-9].*");

  /** The type of the value, or of the elements of an array. */
  private final Class<?> target;

  ExactReader(JsonDeserializer<?> reader, Class<?> target) {
    super(reader);
    this.target = target;
  }

  static boolean isNeededFor(Class<?> type) {
    return Stream.of(WHOLE, BYTES, FLOATS, DOUBLES, BOOLEANS, OTHERS)
        .anyMatch(it -> it.contains(type));
  }

  @Override
  protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
    return new ExactReader(reader, target);
  }

  @Override
  public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
    return super.deserialize(checked(in), context);
  }

  @Override
  public Object deserializeWithType(
      JsonParser in, DeserializationContext context, TypeDeserializer types) throws IOException {
    return super.deserializeWithType(checked(in), context, types);
  }

  private JsonParser checked(JsonParser in) throws IOException {
    check(in);
    return new Checked(in);
  }

  private void check(JsonParser in) throws IOException {
    JsonToken token = in.currentToken();
    if (token == JsonToken.VALUE_STRING && !holdsText(in)) {
      throw refusal(in, '"' + in.getText() + '"');
    } else if (token != null && token.isNumeric() && !holdsNumber(in)) {
      throw refusal(in, in.getText());
    }
  }

  private boolean holdsText(JsonParser in) throws IOException {
    return target != LocalDate.class || !AFTER_MIDNIGHT.matcher(in.getText()).matches();
  }

  private boolean holdsNumber(JsonParser in) throws IOException {
    boolean isFraction = in.hasToken(JsonToken.VALUE_NUMBER_FLOAT);
    if (WHOLE.contains(target) && !isFraction) {
      return true; // Jackson checks the range
    } else if (WHOLE.contains(target) || BYTES.contains(target)) {
      BigDecimal number = new BigDecimal(in.getText()).stripTrailingZeros();
      return number.scale() <= 0 && holdsWhole(number);
    } else if (FLOATS.contains(target) || DOUBLES.contains(target)) {
      String text = in.getText();
      return holdsRounded(
          text,
          FLOATS.contains(target) ? Float.parseFloat(text) : Double.parseDouble(text),
          isFraction);
    }
    return !BOOLEANS.contains(target) || in.getText().equals("0") || in.getText().equals("1");
  }

  /** Jackson takes 200 for a byte, and reads 9007199254740993.0 by way of a double. */
  private boolean holdsWhole(BigDecimal number) {
    double rounded = number.doubleValue();
    if (BYTES.contains(target)) {
      return rounded >= Byte.MIN_VALUE && rounded <= Byte.MAX_VALUE;
    }
    return target == BigInteger.class || Math.abs(rounded) < 0x1p53;
  }

  /** A fraction may be rounded, but not to zero or infinity. A whole number keeps its digits. */
  private static boolean holdsRounded(String text, double rounded, boolean isFraction) {
    if (isFraction && rounded != 0) {
      return Double.isFinite(rounded);
    }
    BigDecimal exact = new BigDecimal(text).stripTrailingZeros();
    return Double.isFinite(rounded)
        && new BigDecimal(rounded).round(new MathContext(exact.precision())).compareTo(exact) == 0;
  }

  private JsonMappingException refusal(JsonParser in, String value) {
    return MismatchedInputException.from(
        in,
        target,
        "the type %s cannot hold %s; send another value, or use a type that can"
            .formatted(target.getSimpleName(), value));
  }

  /** Checks the elements of an array, and keeps the digits that a double would lose. */
  private final class Checked extends JsonParserDelegate {
    Checked(JsonParser in) {
      super(in);
    }

    @Override
    public JsonToken nextToken() throws IOException {
      JsonToken next = delegate.nextToken();
      check(delegate);
      return next;
    }

    @Override
    public NumberTypeFP getNumberTypeFP() throws IOException {
      return needsDecimal() ? NumberTypeFP.BIG_DECIMAL : NumberTypeFP.UNKNOWN;
    }

    @Override
    public Number getNumberValue() throws IOException {
      return needsDecimal() ? getDecimalValue() : super.getNumberValue();
    }

    private boolean needsDecimal() throws IOException {
      if (!hasToken(JsonToken.VALUE_NUMBER_FLOAT)) {
        return false;
      }
      double rounded = Double.parseDouble(getText());
      return Double.isInfinite(rounded)
          || BigDecimal.valueOf(rounded).compareTo(new BigDecimal(getText())) != 0;
    }
  }
}
