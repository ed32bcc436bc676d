package dev.mesh.http.passes;

import dev.mesh.http.api.Problem;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.task.Task;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The right to one task's stream, or to one signal. The components are the stored form.
 *
 * @param submitted tells the task from a later one with the same id
 * @param grant has the id of its signal, so that the signal counts once
 */
record Pass(String task, Instant submitted, Instant expires, Issuer issuer, Grant grant) {
  static final Duration DEFAULT_TTL = Duration.ofMinutes(15);
  static final Duration MAX_TTL = Duration.ofDays(30);

  private static final int MAX_VALUE_BYTES = 4096;
  private static final int MAX_LABEL_CHARS = 200;
  private static final Pattern ORIGIN =
      Pattern.compile("(?i)[a-z][a-z0-9+.-]{0,30}://[^/?#*\\s]{1,260}");

  /** The token or the key with which a pass ends. Both are empty while security is off. */
  @Wire.Sparse
  record Issuer(Optional<String> tokenHash, Optional<String> key) {}

  /**
   * The use of a pass.
   *
   * @param origin the only origin whose pages may use the pass; empty for any
   * @param signal the name of the signal; empty for the stream
   * @param value the signal's value; empty if the browser sends it
   * @param label the text on the button of the {@link LinkPage}
   */
  @Wire.Sparse
  record Grant(
      Optional<String> origin,
      Optional<String> signal,
      Optional<String> signalId,
      Optional<Bytes> value,
      Optional<String> label) {

    /** Returns a valid grant whose signal has an id, or throws a {@link Problem}. */
    Grant checked() {
      signal.ifPresent(Task::checkStep);
      signalId.ifPresent(Task::checkSignalId);
      if (signal.isEmpty() && (signalId.isPresent() || value.isPresent())) {
        throw Problem.invalid(
            "'signalId' and 'value' need a 'signal'; name one, or leave them out");
      } else if (label.isPresent() && value.isEmpty()) {
        throw Problem.invalid("'label' is for the button that sends a 'value'; give that value");
      } else if (label.filter(it -> it.isBlank() || it.length() > MAX_LABEL_CHARS).isPresent()) {
        throw Problem.invalid(
            "the label '%.60s' is not 1 to %d characters long"
                .formatted(label.get(), MAX_LABEL_CHARS));
      } else if (origin.filter(it -> !ORIGIN.matcher(it).matches()).isPresent()) {
        throw Problem.invalid(
            "'%.200s' is no origin; write it like https://shop.example.org, without a path"
                .formatted(origin.get()));
      }
      value.ifPresent(it -> checkValue(it, MAX_VALUE_BYTES));
      return new Grant(
          origin.map(it -> it.replaceFirst("(?i)^(https://.*):443$|^(http://.*):80$", "$1$2")),
          signal,
          signal.map(any -> signalId.orElseGet(() -> UUID.randomUUID().toString())),
          value,
          label);
    }
  }

  /** The body of a request for a pass. */
  record Request(Optional<Duration> ttl, @Wire.Flat Grant grant) {
    Duration checkedTtl() {
      Duration wanted = ttl.orElse(DEFAULT_TTL);
      if (wanted.toSeconds() < 1 || wanted.compareTo(MAX_TTL) > 0) {
        throw Problem.invalid("the ttl %s is not in 1s to 30d".formatted(wanted));
      }
      return wanted;
    }
  }

  /** Refuses a large value, and a reference, which would reach the value of any task. */
  static Bytes checkValue(Bytes value, int maxBytes) {
    if (value.length() > maxBytes) {
      throw tooLarge(maxBytes);
    } else if (LargeValue.referredBy(value).isPresent()) {
      throw new Problem(
          413, "too-large", "the signal refers to a large value; send a short value itself");
    }
    return value;
  }

  static Problem tooLarge(int maxBytes) {
    return new Problem(
        413,
        "too-large",
        "the signal has more than %d bytes; send a shorter one".formatted(maxBytes));
  }
}
