package dev.mesh.http.audit;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.wire.Exchange;
import dev.mesh.wire.InstantText;
import dev.mesh.wire.Refusal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lines of the audit log for one request. Each line is a JSON object with names and ids, and
 * never has a value, a secret or the text of an error. Thread-safe.
 *
 * <p>The router writes one line for a request that changes something or is refused. A request with
 * several parts, such as a batch, writes a line for each part instead. A request that waits after
 * its change calls {@link #changed} first.
 */
public final class Audit {
  /** The logger of all lines but those of {@link #WORK}, at the level INFO. */
  public static final String LOGGER = "dev.mesh.audit";

  /**
   * The logger of the accepted claims and reports of workers, at the level DEBUG. These are so many
   * that they would push the other lines out of a file.
   */
  public static final String WORK = LOGGER + ".work";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
  private static final Logger WORK_LOG = LoggerFactory.getLogger(WORK);
  private static final int MAX_ID_CHARS = 220;

  /** Enough for all keys of a transaction. */
  private static final int MAX_NAMES = 128;

  /** The requests to a route that get a line, besides those that are refused for lack of rights. */
  public enum Kind {
    /** None, because the route changes nothing. */
    READ,
    /** Those that fail. The route renews a lease, or writes a line for each of its parts. */
    QUIET,
    /** All, and the accepted ones go to {@link #WORK}. */
    WORK,
    /** All. */
    CHANGE
  }

  private final boolean isOn;
  private final Exchange exchange;
  private final List<String> ids = new ArrayList<>(2);
  private final String action;
  private String details = "";
  private volatile Kind kind;
  private volatile Caller caller = Caller.ANONYMOUS;
  private volatile boolean isByPass;
  private volatile boolean hasEnded;
  private final AtomicBoolean hasChanged = new AtomicBoolean();

  /** Tells whether a failure gets its line. It is shared with the parts. */
  private final Predicate<Audit> isNews;

  public Audit(boolean isOn, Exchange exchange, String action, Kind kind) {
    this(isOn, exchange, action, kind, any -> true);
  }

  private Audit(
      boolean isOn, Exchange exchange, String action, Kind kind, Predicate<Audit> isNews) {
    this.isNews = isNews;
    this.isOn = isOn;
    this.exchange = exchange;
    this.action = action;
    this.kind = kind;
  }

  /** Names the caller, once it is known. */
  public void by(Caller known) {
    caller = known;
  }

  /** Says that the request has come with a pass of this caller. */
  public void byPassOf(Caller issuer) {
    caller = issuer;
    isByPass = true;
  }

  /** Changes which outcomes get a line, once the route knows what the request does. */
  public void countAs(Kind other) {
    kind = other;
  }

  /** Adds the id or the name of something that the request is about. */
  public synchronized void about(String id) {
    if (!ids.contains(id)) {
      ids.add(id);
    }
  }

  /** Adds a field with a name that would be ambiguous among the ids. Give each field once. */
  public synchronized void detail(String field, String name) {
    StringBuilder all = new StringBuilder(details);
    field(all, field, name);
    details = all.toString();
  }

  /** Adds a field with the first names of a list, unless the list is empty. */
  public synchronized void details(String field, Collection<String> names) {
    if (!names.isEmpty()) {
      StringBuilder all = new StringBuilder(details);
      Stream<String> cut = names.size() > MAX_NAMES ? Stream.of("...") : Stream.empty();
      list(all, field, Stream.concat(names.stream().limit(MAX_NAMES), cut).toList());
      details = all.toString();
    }
  }

  /**
   * Writes the line of a change that is made, so that a crash during a later wait cannot lose the
   * line. The end of the request then adds only a refusal for lack of rights.
   */
  public void changed() {
    if (!hasChanged.compareAndSet(false, true) || !isOn) {
      return;
    }
    if (kind == Kind.CHANGE && LOG.isInfoEnabled()) {
      LOG.info(line("ok"));
    } else if (kind == Kind.WORK && WORK_LOG.isDebugEnabled()) {
      WORK_LOG.debug(line("ok"));
    }
  }

  /** Calls {@link #changed} between two stages, and passes the result of the change on. */
  public <T> T changedTo(T result) {
    changed();
    return result;
  }

  /** Returns the audit for one part of the request, which has its own action and outcome. */
  public Audit part(String partAction, Kind partKind) {
    Audit part = new Audit(isOn, exchange, partAction, partKind, isNews);
    part.by(caller);
    return part;
  }

  /** Writes the line of a part that is about one id. {@code failure} is null after a success. */
  public void part(String partAction, Kind partKind, String id, Throwable failure) {
    Audit part = part(partAction, partKind);
    part.about(id);
    part.ended(failure);
  }

  /** Returns the audit for a read that repeats. Each refusal among its parts gets one line. */
  public Audit repeating() {
    Set<String> written = ConcurrentHashMap.newKeySet();
    Audit reads = new Audit(isOn, exchange, action, kind, it -> written.add(it.subject()));
    reads.by(caller);
    return reads;
  }

  private synchronized String subject() {
    return action + ids;
  }

  /** Writes the line for the end of the request. {@code failure} is null after a success. */
  public void ended(Throwable failure) {
    hasEnded = true;
    if (failure != null) {
      write(Problem.of(failure));
    } else {
      changed();
    }
  }

  /** Writes the line for a response. Some routes return their refusal, and do not throw it. */
  public void answered(Response response) {
    int status = response.status();
    if (!hasEnded) {
      ended(status < 400 ? null : problemIn(response));
    }
  }

  private static Problem problemIn(Response refusal) {
    boolean isJson = JsonResponses.TYPE.equals(refusal.headers().get("Content-Type"));
    JsonNode json = Json.readTree(isJson ? refusal.body().toArray() : new byte[0]);
    String code = json.path("error").isTextual() ? json.path("error").asText() : "invalid";
    return json.path("outcomeKnown").asBoolean(true)
        ? new Problem(refusal.status(), code, "")
        : Problem.outcomeUnknown("");
  }

  /**
   * Writes a line for a request that the server has ended before its route. The route's own outcome
   * may follow as a second line.
   */
  public void cutShort(Throwable failure) {
    if (!hasEnded) {
      write(Problem.of(failure));
    }
  }

  private void write(Problem problem) {
    boolean lacksRights = problem.status() == 401 || problem.status() == 403;
    boolean isFailedChange = kind != Kind.READ && !hasChanged.get();
    if ((lacksRights || isFailedChange) && isOn && LOG.isInfoEnabled() && isNews.test(this)) {
      LOG.info(line(outcomeOf(problem)));
    }
  }

  /**
   * A worker first claims under a name of its own, and learns its token's name from the refusal.
   */
  private static String outcomeOf(Problem problem) {
    if (problem.isAbout(Refusal.NAME)) {
      return "other-name";
    }
    return problem.outcomeKnown() ? problem.code() : "unknown";
  }

  private synchronized String line(String outcome) {
    StringBuilder line = new StringBuilder(256).append("{\"time\":\"");
    line.append(InstantText.of(Instant.ofEpochMilli(System.currentTimeMillis()))).append('"');
    field(line, "token", caller.name());
    field(line, "team", caller.scope().flatMap(it -> it.limits().team()));
    field(line, "key", caller.key());
    line.append(isByPass ? ",\"pass\":true" : "");
    field(line, "address", exchange.clientAddress());
    field(line, "forwardedFor", exchange.header("X-Forwarded-For"));
    field(line, "action", action);
    list(line, "ids", ids);
    field(line.append(details), "outcome", outcome);
    return line.append('}').toString();
  }

  private static void list(StringBuilder line, String name, Collection<String> values) {
    line.append(",\"").append(name).append("\":[");
    String separator = "";
    for (String value : values) {
      quote(line.append(separator), value);
      separator = ",";
    }
    line.append(']');
  }

  private static void field(StringBuilder line, String name, Optional<String> value) {
    if (value.isPresent()) {
      field(line, name, value.get());
    }
  }

  private static void field(StringBuilder line, String name, String value) {
    quote(line.append(",\"").append(name).append("\":"), value);
  }

  /** Writes only printable ASCII, so that no name can forge or reorder a line on a screen. */
  private static void quote(StringBuilder line, String text) {
    line.append('"');
    int plain = 0;
    int end = Math.min(text.length(), MAX_ID_CHARS);
    for (int i = 0; i < end; i++) {
      char c = text.charAt(i);
      if (c < ' ' || c > '~' || c == '"' || c == '\\') {
        line.append(text, plain, i).append("\\u").append(HexFormat.of().toHexDigits(c));
        plain = i + 1;
      }
    }
    line.append(text.substring(plain, end));
    line.append(text.length() > MAX_ID_CHARS ? "...\"" : "\"");
  }
}
