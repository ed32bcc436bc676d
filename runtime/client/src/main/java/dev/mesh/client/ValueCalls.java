package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.Task;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.Place;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.WireException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** Uploads large values, and resolves their references. Thread-safe. */
@API(status = API.Status.INTERNAL)
public record ValueCalls(MeshClient client) {
  /** How long a value may wait for its turn and travel, beyond the usual time-out. */
  private static final Duration TRANSFER = Duration.ofSeconds(90);

  private static final int MAX_TURNS = 5;

  /** The bytes that travel in each direction at a time. HTTP holds several copies of them. */
  private static final int MAX_TRAVELLING =
      (int)
          Math.min(1 << 30, Math.max(LargeValue.MAX_BYTES, Runtime.getRuntime().maxMemory() / 12));

  /** A value that is put into JSON, and read from it, takes so many times more room. */
  private static final int JSON_WEIGHT = 2;

  private static final Semaphore UPLOADS = new Semaphore(MAX_TRAVELLING, true);
  private static final Semaphore DOWNLOADS = new Semaphore(MAX_TRAVELLING, true);

  /**
   * Returns a small value as it is, and the reference of any other one.
   *
   * @param kind may be empty if the task exists
   */
  public Bytes store(String id, Optional<String> kind, Bytes value) {
    if (!LargeValue.isNeededFor(value)) {
      return value;
    } else if (value.length() > LargeValue.MAX_BYTES) {
      throw new ClientException(
          Reason.INVALID,
          "the value has %d bytes, more than %d; store it elsewhere, and send its name"
              .formatted(value.length(), LargeValue.MAX_BYTES),
          true,
          false,
          "too-large",
          "");
    }
    String path = TaskCalls.path(id) + "/values" + TaskCalls.parameter("?kind=", kind);
    try {
      return Bytes.wrap(
          JsonFields.compact(inTurn(UPLOADS, value.length(), () -> upload(path, value))));
    } catch (ClientException e) {
      if (!e.isAbout(Refusal.ROUTE)) {
        throw e;
      }
      return value; // a peer of 0.3 judges the value by its own limits
    }
  }

  /** Waits for room. Every transfer ends by itself, and an interrupt ends the wait. */
  @SuppressWarnings("UnusedException") // the interrupt says nothing more
  private static <T> T inTurn(Semaphore room, long bytes, Supplier<T> transfer) {
    int permits = (int) Math.min(bytes, MAX_TRAVELLING);
    try {
      room.acquire(permits);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClientException(
          Reason.UNAVAILABLE, "the thread was interrupted while a large value waited for its turn");
    }
    try {
      return transfer.get();
    } finally {
      room.release(permits);
    }
  }

  /** Queues up again at a peer that has made the value wait, which uses up the retry time-out. */
  private JsonNode upload(String path, Bytes value) {
    for (int turn = 1; ; turn++) {
      long startNanos = System.nanoTime();
      try {
        return client.post(path, value, TRANSFER);
      } catch (ClientException e) {
        boolean hasQueued =
            e.code().equals(Optional.of("unavailable"))
                && System.nanoTime() - startNanos >= TRANSFER.toNanos() * 2 / 3;
        if (!hasQueued || turn == MAX_TURNS) {
          throw e;
        }
      }
    }
  }

  /** Returns a task whose payload is small or a reference. */
  Task storePayload(Task task) {
    return LargeValue.isNeededFor(task.payload())
        ? task.payload(store(task.id(), Optional.of(task.kind()), task.payload()))
        : task;
  }

  /** Does the same for a task in JSON. */
  JsonNode storePayload(JsonNode task) {
    Optional<Bytes> large = payloadOf(task).filter(LargeValue::isNeededFor);
    if (large.isEmpty()) {
      return task;
    }
    ObjectNode copy =
        task.<ObjectNode>deepCopy().without(List.of("payload", "payloadBase64", "payloadTypes"));
    JsonFields.putBytes(
        copy,
        "payload",
        store(NewTask.idOf(task), Optional.of(task.path("kind").asText()), large.get()));
    return copy;
  }

  private static Optional<Bytes> payloadOf(JsonNode task) {
    if (task.path("payloadBase64") instanceof BinaryNode bytes) {
      return Optional.of(Bytes.wrap(bytes.binaryValue()));
    }
    try {
      return JsonFields.bytes(task, "payload");
    } catch (WireException invalid) {
      return Optional.empty(); // the peer refuses the task
    }
  }

  /** Reads a large value of a task, and checks it against its name. */
  public Bytes read(String id, LargeValue value) {
    return inTurn(DOWNLOADS, value.length(), () -> download(id, value));
  }

  private Bytes download(String id, LargeValue value) {
    Bytes bytes =
        Bytes.wrap(client.read(TaskCalls.path(id) + "/values/" + value.name(), TRANSFER).body());
    if (!LargeValue.of(bytes).equals(value)) {
      throw new ClientException(
          Reason.UNAVAILABLE,
          "the value %s has arrived damaged, with %d bytes; read it again"
              .formatted(value.name(), bytes.length()));
    }
    return bytes;
  }

  /** Returns the value behind a reference, and any other value as it is. */
  public Bytes resolve(String id, Bytes value) {
    return resolve(value, it -> read(id, it));
  }

  private static Bytes resolve(Bytes value, Function<LargeValue, Bytes> read) {
    try {
      return LargeValue.referredBy(value).map(read).orElse(value);
    } catch (ClientException e) {
      if (!e.isAbout(Refusal.ROUTE)) {
        throw e;
      }
      return value; // below level 2, nothing is a reference
    }
  }

  /**
   * Puts the values of a task in the places of their references, which changes the JSON, and reads
   * that JSON. Both happen in one turn, because they take more heap than the download.
   */
  <T> T resolve(JsonNode task, Function<JsonNode, T> read) {
    List<Place> places = Place.in(task, "");
    long bytes = places.stream().mapToLong(it -> it.value().length()).sum();
    Supplier<T> work = () -> read.apply(fill(task, places));
    return places.isEmpty() ? work.get() : inTurn(DOWNLOADS, JSON_WEIGHT * bytes, work);
  }

  private JsonNode fill(JsonNode task, List<Place> places) {
    for (Place place : places) {
      Bytes value = resolve(place.reference(), it -> download(place.task(), it));
      JsonFields.putBytes(place.holder().without(place.field()), place.field(), value);
    }
    return Place.wordPreviews(task);
  }
}
