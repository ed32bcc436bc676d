package dev.mesh.http.route;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.alerts.Sight;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Json;
import dev.mesh.http.wire.Exchange;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A request that has reached its route. Invalid values throw a {@link Problem}.
 *
 * @param names the parts of the path, by their names in the route's template
 * @param query all values of each query parameter
 * @param body the body; empty if the route reads the body itself. It is shared, so nobody may
 *     change it
 */
@SuppressWarnings("ArrayRecordComponent") // a copy would double the memory of a large request
public record Call(
    Exchange exchange,
    Caller caller,
    Audit audit,
    Map<String, String> names,
    Map<String, List<String>> query,
    byte[] body) {

  private static final Pattern FLAG = Pattern.compile("(?i)true|false|0|no|off");

  /** Returns the body, and refuses one that is encoded or only a part. */
  @Override
  public byte[] body() {
    if (body.length > 0) {
      HeaderChecks.checkBody(exchange);
    }
    return body;
  }

  /** Returns a body that is meant to be JSON, see {@link HeaderChecks#checkJson}. */
  public byte[] jsonBody() {
    return HeaderChecks.checkJson(exchange, body);
  }

  /** Returns a part of the path. */
  public String path(String name) {
    return names.get(name);
  }

  Call withBody(byte[] read) {
    return new Call(exchange, caller, audit, names, query, read);
  }

  /** Returns this call for a read that repeats, see {@link Audit#repeating}. */
  public Call repeating() {
    return new Call(exchange, caller, audit.repeating(), names, query, body);
  }

  /** Returns this call with another part of the path. */
  public Call withPath(String name, String value) {
    Map<String, String> all = new HashMap<>(names);
    all.put(name, value);
    return new Call(exchange, caller, audit, all, query, body);
  }

  /** Returns this call with another value of a query parameter. */
  public Call withParameter(String name, String value) {
    Map<String, List<String>> all = new LinkedHashMap<>(query);
    all.put(name, List.of(value));
    return new Call(exchange, caller, audit, names, all, body);
  }

  /**
   * Returns the work that the caller's overviews show. Refuses a token that is limited to kinds.
   */
  public Sight sight() {
    return caller.scope().map(it -> new Sight(it.checkWholeTeam().prefix())).orElse(Sight.ALL);
  }

  /** Returns whether the caller's scope, if it has one, has this name. */
  public boolean owns(String name) {
    return caller.scope().map(it -> it.owns(name)).orElse(true);
  }

  /** Returns whether the caller's scope, if it has one, lets it start tasks of this kind. */
  public boolean mayStart(String kind) {
    return caller.scope().map(it -> it.mayStart(kind)).orElse(true);
  }

  public Optional<String> header(String name) {
    return exchange.header(name);
  }

  /** Returns a query parameter that may be given once. */
  public Optional<String> parameter(String name) {
    List<String> values = query.get(name);
    if (values == null) {
      return Optional.empty();
    } else if (values.size() > 1 && values.stream().distinct().count() > 1) {
      throw Problem.invalid(
          "the query parameter '%s' has the values %.200s; give only one".formatted(name, values));
    }
    return Optional.of(values.get(0));
  }

  /** Returns all query parameters. Each may be given once. */
  public Map<String, String> parameters() {
    Map<String, String> all = new LinkedHashMap<>();
    query.keySet().forEach(name -> all.put(name, parameter(name).orElseThrow()));
    return all;
  }

  public Optional<Boolean> flag(String name) {
    String text = parameter(name).orElse(null);
    if (text != null && !FLAG.matcher(text).matches()) {
      throw Problem.invalid("'%s' must be true or false, not \"%.100s\"".formatted(name, text));
    }
    return text == null ? Optional.empty() : Optional.of(text.equalsIgnoreCase("true"));
  }

  public Optional<Long> number(String name, long min, long max) {
    return parameter(name).map(text -> number(name, text, min, max));
  }

  /** Parses a whole number from {@code min} to {@code max}. */
  public static long number(String name, String text, long min, long max) {
    try {
      long number = Long.parseLong(text.strip()); // a plus sign in a query arrives as a space
      if (number >= min && number <= max) {
        return number;
      }
    } catch (NumberFormatException e) {
      // refused below
    }
    throw Problem.invalid(
        "'%s' must be a whole number from %d to %d, not \"%.100s\""
            .formatted(name, min, max, text));
  }

  /**
   * Returns how long the call may wait: the parameter {@code wait}, at most {@code max}. The wait
   * ends early if the peer is cut off.
   */
  public Optional<Duration> waitUpTo(Duration max) {
    Optional<Duration> wait = Json.waitOf(parameter("wait"), max);
    wait.ifPresent(exchange::waitsFor);
    return wait;
  }

  /** Parses the body. The tree counts against the server's memory for requests. */
  public JsonNode json() {
    reserveTrees(jsonBody(), 1);
    return Json.readTree(body);
  }

  /** Reserves the memory for {@code copies} parsed forms of {@code json}, unless it is little. */
  public void reserveTrees(byte[] json, int copies) {
    long bytes = copies * Json.treeBytes(json);
    if (bytes > Json.SMALL_TREE_BYTES) {
      exchange.memory().add(bytes);
    }
  }

  /**
   * Returns whether the caller does not need the steps of a task, see RFC 7240. Peers of 0.4 ignore
   * that header, while they would refuse a parameter.
   */
  public boolean prefersMinimal() {
    return header("Prefer").filter(it -> it.contains("return=minimal")).isPresent();
  }

  /** Returns whether the caller takes an answer before the work of its request is over. */
  public boolean prefersAsync() {
    return header("Prefer").filter(it -> it.contains("respond-async")).isPresent();
  }
}
