package dev.mesh.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NumericNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;

/** A JSON number that Jackson's own nodes would write differently, such as 1.10, 1e400 or -0. */
final class WrittenNumber extends NumericNode {
  private static final long serialVersionUID = 1;
  private static final String NEGATIVE_ZERO = "-0";

  private final String text;

  private WrittenNumber(String text) {
    this.text = text;
  }

  static JsonNode ofInteger(JsonParser in) throws IOException {
    return switch (in.getNumberType()) {
      case INT ->
          in.getIntValue() == 0 && in.getText().equals(NEGATIVE_ZERO)
              ? new WrittenNumber(NEGATIVE_ZERO)
              : IntNode.valueOf(in.getIntValue());
      case LONG -> LongNode.valueOf(in.getLongValue());
      default -> BigIntegerNode.valueOf(in.getBigIntegerValue());
    };
  }

  static JsonNode ofFraction(String text) {
    double value = Double.parseDouble(text);
    return Double.toString(value).equals(text)
        ? DoubleNode.valueOf(value)
        : new WrittenNumber(text);
  }

  @Override
  public void serialize(JsonGenerator out, SerializerProvider provider) throws IOException {
    out.writeNumber(text);
  }

  @Override
  public String asText() {
    return text;
  }

  @Override
  public boolean isIntegralNumber() {
    return text.equals(NEGATIVE_ZERO);
  }

  @Override
  public boolean isFloatingPointNumber() {
    return !isIntegralNumber();
  }

  @Override
  public JsonToken asToken() {
    return isIntegralNumber() ? JsonToken.VALUE_NUMBER_INT : JsonToken.VALUE_NUMBER_FLOAT;
  }

  @Override
  public JsonParser.NumberType numberType() {
    return isIntegralNumber() ? JsonParser.NumberType.INT : JsonParser.NumberType.BIG_DECIMAL;
  }

  @Override
  public Number numberValue() {
    return isIntegralNumber() ? Integer.valueOf(0) : decimalValue();
  }

  @Override
  public BigDecimal decimalValue() {
    return new BigDecimal(text);
  }

  @Override
  public BigInteger bigIntegerValue() {
    return _bigIntFromBigDec(decimalValue());
  }

  @Override
  public double doubleValue() {
    return Double.parseDouble(text);
  }

  @Override
  public float floatValue() {
    return Float.parseFloat(text);
  }

  @Override
  public long longValue() {
    return (long) doubleValue();
  }

  @Override
  public int intValue() {
    return (int) doubleValue();
  }

  @Override
  public short shortValue() {
    return (short) intValue();
  }

  @Override
  public boolean canConvertToInt() {
    return DoubleNode.valueOf(doubleValue()).canConvertToInt();
  }

  @Override
  public boolean canConvertToLong() {
    return DoubleNode.valueOf(doubleValue()).canConvertToLong();
  }

  @Override
  public boolean canConvertToExactIntegral() {
    return DoubleNode.valueOf(doubleValue()).canConvertToExactIntegral();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof WrittenNumber number && text.equals(number.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }
}
