package dev.mesh.langchain4j.release05;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.langchain4j.invocation.InvocationParameters;
import dev.langchain4j.model.chat.request.ChatRequestParameters;
import dev.mesh.langchain4j.release05.calls.Invocation;
import dev.mesh.workflow.Steps;
import java.lang.reflect.Method;
import java.time.LocalDate;
import java.time.YearMonth;
import java.time.temporal.Temporal;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A hash of what a service was asked, which is the same in every process. It is a part of the names
 * of that call's steps. The mesh's own fingerprints would not do: their note is small, and calls
 * with a wait between them are matched by their order.
 */
final class Question {
  private static final int MAX_DEPTH = 8;
  private static final Pattern IDENTITY = Pattern.compile("(?<=[\\w;])@\\p{XDigit}{5,8}(?![\\w.])");

  private final Set<Object> enclosing = Collections.newSetFromMap(new IdentityHashMap<>());

  private Question() {}

  /** Hashes a call, and the call in whose tool or guardrail it is made. */
  public static String of(Class<?> service, Method method, Object[] args) {
    List<Object> asked =
        Stream.of(args == null ? new Object[0] : args)
            .filter(it -> !(it instanceof InvocationParameters))
            .filter(it -> !(it instanceof ChatRequestParameters))
            .toList();
    String outer = Invocation.current().map(Invocation::question).orElse("");
    return hashOf(List.of(outer, service.getSimpleName(), method.getName(), asked));
  }

  static String hashOf(Object value) {
    byte[] text = new Question().textOf(value).getBytes(UTF_8);
    return UUID.nameUUIDFromBytes(text).toString().substring(24);
  }

  private String textOf(Object value) {
    if (value == null || value instanceof Steps || isTimeOfDay(value)) {
      return "";
    } else if (value instanceof CharSequence text) {
      return text.length() + ":" + text;
    } else if (value instanceof Enum<?> constant) {
      return constant.name();
    } else if (value instanceof byte[] bytes) {
      return UUID.nameUUIDFromBytes(bytes).toString();
    } else if (enclosing.size() >= MAX_DEPTH || !enclosing.add(value)) {
      return "";
    }
    String text = textOfParts(value);
    enclosing.remove(value);
    return text;
  }

  private String textOfParts(Object value) {
    Class<?> type = value.getClass();
    if (value instanceof Map<?, ?> map) {
      return join(map.entrySet().stream().map(this::textOf).sorted());
    } else if (value instanceof Set<?> set) {
      return join(set.stream().map(this::textOf).sorted());
    } else if (value instanceof Collection<?> list) {
      return join(list.stream().map(this::textOf));
    } else if (Contents.isContainer(value)) {
      return join(Contents.elementsOf(value).map(this::textOf));
    } else if (!type.isRecord() && Contents.overrides(type, "toString")) {
      return IDENTITY.matcher(value.toString()).replaceAll("");
    }
    return join(new TreeMap<>(Contents.fieldsOf(value)).values().stream().map(this::textOf));
  }

  /** Readings of a clock differ in each run. */
  private static boolean isTimeOfDay(Object value) {
    return value instanceof Date
        || (value instanceof Temporal
            && !(value instanceof LocalDate || value instanceof YearMonth));
  }

  private static String join(Stream<String> parts) {
    return parts.collect(Collectors.joining(",", "[", "]"));
  }
}
