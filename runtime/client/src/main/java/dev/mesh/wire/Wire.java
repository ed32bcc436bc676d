package dev.mesh.wire;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Collection;
import java.util.Set;

/**
 * Writes a record as a JSON object with one field for each component, and reads it again.
 *
 * <pre>{@code
 * record Lease(String lock, Duration timeout, Optional<String> owner, @Wire.Sparse boolean shared) {}
 * ObjectNode json = Wire.write(lease);
 * Lease request = Wire.parse("a lease", json, Lease.class); // at a peer
 * Lease answer = Wire.read(json, Lease.class); // at a client, which has Reply for this
 * }</pre>
 *
 * <table>
 *   <caption>The types of components</caption>
 *   <tr><th>Type<th>JSON<th>If the field is absent or null
 *   <tr><td>{@code String}, {@code int}, {@code long}, {@code double}, {@code boolean}, also boxed
 *       <td>the same<td>empty, 0 or false
 *   <tr><td>{@code Duration}<td>{@code "PT30S"}; {@code "30s"} is read, too<td>zero
 *   <tr><td>{@code Instant}, {@code PeerId}, {@code URI}<td>a string<td>an error
 *   <tr><td>an enum<td>{@code "lower-case"}<td>an error
 *   <tr><td>{@code Bytes}<td>see {@link JsonFields#bytes} and {@link JsonFields#putBytes}<td>empty
 *   <tr><td>{@code JsonNode}, {@code ObjectNode}<td>itself, with exact numbers<td>missing, empty
 *   <tr><td>{@code Optional}<td>its value, or no field<td>empty
 *   <tr><td>{@code List}, {@code Set}, {@code Map<String, T>}<td>an array, an object<td>empty
 *   <tr><td>a record<td>an object<td>a record whose fields are all absent
 * </table>
 *
 * <p>Jackson's data binding is not used: its annotations on the API's records would change what an
 * application's mapper writes, and its errors do not name a remedy. Thread-safe.
 */
public final class Wire {

  /** Names a field differently from its component. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  public @interface Name {
    String value();
  }

  /** Puts the fields of a record into the object that contains the record. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  public @interface Flat {}

  /** Leaves out a field that is empty, 0 or false. On a record, this holds for all its fields. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target({ElementType.RECORD_COMPONENT, ElementType.TYPE})
  public @interface Sparse {}

  /** Refuses an object without this field. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  public @interface Required {
    /** Returns an example of the field's value, as JSON. */
    String value();
  }

  /**
   * Marks a text for people, which may be damaged and is never refused. See {@link JsonFields#note}
   * for a {@code String}; {@code Bytes} are written as text even if they are not UTF-8.
   */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  public @interface Note {}

  /** Always writes bytes as base64. As text, control characters would take six times the space. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  public @interface Base64 {}

  /** Describes a record that is part of a request, for the errors of {@link #parse}. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  public @interface Described {
    /**
     * Returns what the object is called, such as "a limit". An object without such a name must have
     * exactly the fields of its example.
     */
    String as() default "";

    /** Returns an example as JSON. */
    String like();
  }

  private Wire() {}

  public static ObjectNode write(Record value) {
    return addTo(JsonNodeFactory.instance.objectNode(), value);
  }

  /** Writes the fields of a record into an object, and returns that object. */
  public static ObjectNode addTo(ObjectNode json, Record value) {
    return RecordForm.of(value.getClass()).write(value, json);
  }

  /** Writes an array. */
  public static ArrayNode write(Collection<? extends Record> values) {
    ArrayNode array = JsonNodeFactory.instance.arrayNode();
    values.forEach(it -> array.add(write(it)));
    return array;
  }

  /**
   * Reads an answer, which may come from an older or a newer peer. Skips unknown fields.
   *
   * @throws WireException if a field has the wrong type
   */
  public static <T extends Record> T read(JsonNode json, Class<T> type) {
    return type.cast(RecordForm.of(type).read(json, false));
  }

  /**
   * Reads a request. Refuses unknown fields at any depth, with a hint if one is misspelt.
   *
   * @param what names the object in errors, such as "a task"
   * @throws WireException if the JSON does not have the record's form
   */
  public static <T extends Record> T parse(String what, JsonNode json, Class<T> type) {
    JsonFields.refuseUnknown(what, json, fields(type));
    return type.cast(RecordForm.of(type).read(json, true));
  }

  /** Returns a constant as it is written in JSON. */
  public static String text(Enum<?> constant) {
    return Values.text(constant);
  }

  /** Parses a constant as it is written in JSON. {@code name} names its field in the error. */
  public static <T extends Enum<T>> T constant(String name, String text, Class<T> type) {
    return type.cast(Values.constant(name, text, type));
  }

  /** Returns the names of all fields that a record's object can have. */
  public static Set<String> fields(Class<? extends Record> type) {
    return RecordForm.of(type).names();
  }
}
