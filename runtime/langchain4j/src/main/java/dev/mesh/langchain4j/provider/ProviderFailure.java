package dev.mesh.langchain4j.provider;

import dev.langchain4j.exception.HttpException;
import dev.langchain4j.exception.NonRetriableException;
import dev.langchain4j.exception.RetriableException;
import dev.langchain4j.exception.TimeoutException;
import dev.langchain4j.exception.UnresolvedModelServerException;
import dev.langchain4j.exception.UnsupportedFeatureException;
import dev.langchain4j.http.client.HttpRequest;
import dev.mesh.task.PermanentFailure;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A failed request, and the rule that says whether its step tries again. A provider's client sees
 * an exception that it must not retry. It has no cause, because LangChain4j would unwrap that.
 */
public final class ProviderFailure extends NonRetriableException {
  private static final long serialVersionUID = 1L;
  private static final Duration MAX_PAUSE = Duration.ofDays(365);
  private static final Pattern NUMBER = Pattern.compile("\\d+(\\.\\d+)?");
  private static final Pattern SECRET_HEADER = Pattern.compile("(?i)auth|key|token|secret|cookie");
  private static final Pattern SECRET_PARAMETER = Pattern.compile("(?i)[?&][\\w-]*key=([^&]+)");

  /** Shorter words, such as "Bearer", are no credentials. */
  private static final int MIN_SECRET_CHARS = 8;

  private final int status;
  private final boolean isTemporary;
  private final transient Optional<Duration> pause;
  private final RuntimeException plain;

  ProviderFailure(Throwable failure, HttpRequest request, Map<String, List<String>> headers) {
    super(withoutSecrets(describe(failure), request));
    this.status = statusOf(failure);
    this.isTemporary = isTemporary(failure);
    this.pause = pauseIn(headers);
    this.plain = plainOf(failure, request);
  }

  /** Returns the status of the answer, or 0 without one. */
  public int status() {
    return status;
  }

  public Optional<Duration> pause() {
    return pause;
  }

  /** Returns the failure as an exception of LangChain4j, without credentials. */
  public RuntimeException plain() {
    return plain;
  }

  private RuntimeException plainOf(Throwable failure, HttpRequest request) {
    Optional<String> body = answerIn(failure).map(it -> String.valueOf(it.getMessage()));
    if (body.isPresent()) {
      return new HttpException(status, withoutSecrets(body.get(), request));
    } else if (failure instanceof TimeoutException
        || Causes.find(failure, HttpTimeoutException.class).isPresent()) {
      return new TimeoutException(getMessage());
    }
    return isTemporary
        ? new RetriableException(getMessage())
        : new NonRetriableException(getMessage());
  }

  public static int statusOf(Throwable failure) {
    return answerIn(failure).map(HttpException::statusCode).orElse(0);
  }

  private static Optional<HttpException> answerIn(Throwable failure) {
    return Causes.find(failure, HttpException.class);
  }

  public static String describe(Throwable failure) {
    return answerIn(failure)
        .map(it -> "the provider answers %d: %s".formatted(it.statusCode(), it.getMessage()))
        .orElseGet(() -> "the call of the model has failed: " + failure);
  }

  public boolean isTemporary() {
    return isTemporary;
  }

  public static boolean isTemporary(Throwable failure) {
    boolean isHopeless =
        (failure instanceof NonRetriableException
                && !(failure instanceof UnresolvedModelServerException))
            || failure instanceof UnsupportedFeatureException
            || failure instanceof UnsupportedOperationException
            || failure instanceof IllegalArgumentException
            || failure instanceof PermanentFailure;
    return answerIn(failure)
        .map(HttpException::statusCode)
        .map(status -> status == 408 || status == 429 || status >= 500)
        .orElse(!isHopeless);
  }

  private static String withoutSecrets(String message, HttpRequest request) {
    Stream<String> inHeaders =
        request.headers().entrySet().stream()
            .filter(it -> SECRET_HEADER.matcher(it.getKey()).find() && it.getValue() != null)
            .flatMap(it -> it.getValue().stream())
            .flatMap(Pattern.compile("\\s+")::splitAsStream);
    Stream<String> inUrl = SECRET_PARAMETER.matcher(request.url()).results().map(it -> it.group(1));
    String rest = message;
    for (String secret : Stream.concat(inHeaders, inUrl).toList()) {
      rest = secret.length() < MIN_SECRET_CHARS ? rest : rest.replace(secret, "***");
    }
    return rest;
  }

  /** Reads OpenAI's {@code retry-after-ms}, or else {@code Retry-After} in seconds or as a date. */
  private static Optional<Duration> pauseIn(Map<String, List<String>> headers) {
    Map<String, List<String>> named = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    named.putAll(headers);
    Optional<String> millis = named.getOrDefault("retry-after-ms", List.of()).stream().findFirst();
    Optional<String> plain = named.getOrDefault("retry-after", List.of()).stream().findFirst();
    return millis
        .flatMap(it -> millisOf(it, 1))
        .or(() -> plain.flatMap(it -> millisOf(it, 1_000).or(() -> millisUntil(it))))
        .map(it -> Duration.ofMillis(Math.max(0, Math.min(it, MAX_PAUSE.toMillis()))));
  }

  private static Optional<Long> millisOf(String number, int millisPerUnit) {
    return Optional.of(number)
        .filter(NUMBER.asMatchPredicate())
        .map(it -> (long) Math.ceil(Double.parseDouble(it) * millisPerUnit));
  }

  private static Optional<Long> millisUntil(String date) {
    try {
      Instant end = DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from);
      return Optional.of(Duration.between(Instant.now(), end).toMillis());
    } catch (DateTimeParseException e) {
      return Optional.empty(); // the step's back-off counts
    }
  }
}
