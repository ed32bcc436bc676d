package dev.mesh.task.data;

import dev.mesh.protocols.Bytes;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.apiguardian.api.API;

/**
 * A signal or a request on its way to a task, as an interceptor sees it. Immutable: the methods
 * that take a value return a copy.
 */
public final class OutgoingSignal {
  private final String taskId;
  private final String name;
  private final Bytes value;
  private final Optional<String> id;
  private final Optional<String> delivery;
  private final Map<String, String> headers;

  private OutgoingSignal(
      String taskId,
      String name,
      Bytes value,
      Optional<String> id,
      Optional<String> delivery,
      Map<String, String> headers) {
    this.taskId = taskId;
    this.name = name;
    this.value = value;
    this.id = id;
    this.delivery = delivery;
    this.headers = headers;
  }

  @API(status = API.Status.INTERNAL)
  public static OutgoingSignal of(String taskId, String name, Bytes value) {
    return new OutgoingSignal(taskId, name, value, Optional.empty(), Optional.empty(), Map.of());
  }

  /** Returns a signal with a copy of a caller's bytes. */
  @API(status = API.Status.INTERNAL)
  public static OutgoingSignal copyOf(String taskId, String name, byte[] value) {
    return of(taskId, name, Bytes.wrap(value.clone()));
  }

  public String taskId() {
    return taskId;
  }

  public String name() {
    return name;
  }

  /** Returns the value as the mesh stores it. */
  public Bytes value() {
    return value;
  }

  @API(status = API.Status.INTERNAL)
  public OutgoingSignal value(Bytes other) {
    return new OutgoingSignal(taskId, name, other, id, delivery, headers);
  }

  /** Returns the id by which the mesh knows a repeat. */
  public Optional<String> id() {
    return id;
  }

  @API(status = API.Status.INTERNAL)
  public OutgoingSignal id(String signalId) {
    return new OutgoingSignal(
        taskId, name, value, Optional.of(signalId), Optional.empty(), headers);
  }

  /** Returns the token that all tries to send one signal without an id share. */
  @API(status = API.Status.INTERNAL)
  public Optional<String> delivery() {
    return delivery;
  }

  @API(status = API.Status.INTERNAL)
  public OutgoingSignal delivery(String token) {
    return new OutgoingSignal(taskId, name, value, id, Optional.of(token), headers);
  }

  /** Returns the signal with a random token, unless it has an id or a token. */
  @API(status = API.Status.INTERNAL)
  public OutgoingSignal safeToRepeat() {
    return id.isPresent() || delivery.isPresent() ? this : delivery(UUID.randomUUID().toString());
  }

  public Map<String, String> headers() {
    return headers;
  }

  /** Replaces all headers. */
  @API(status = API.Status.INTERNAL)
  public OutgoingSignal headers(Map<String, String> all) {
    return new OutgoingSignal(taskId, name, value, id, delivery, Map.copyOf(all));
  }

  /** Sets a header. The headers of a signal have the bounds of those of a task. */
  public OutgoingSignal header(String header, String text) {
    Map<String, String> all = new HashMap<>(headers);
    all.put(
        Objects.requireNonNull(header, "the header's name is null"),
        Objects.requireNonNull(text, () -> "the header '%s' is null".formatted(header)));
    return headers(all);
  }

  /** Sets a header, unless the signal has one of that name. */
  public OutgoingSignal headerIfAbsent(String header, String text) {
    return headers.containsKey(header) ? this : header(header, text);
  }
}
