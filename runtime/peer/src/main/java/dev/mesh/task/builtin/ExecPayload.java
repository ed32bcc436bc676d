package dev.mesh.task.builtin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.process.Command;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.DurationText;
import dev.mesh.protocols.Spelling;
import dev.mesh.task.PermanentFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The payload of an {@code exec}. Only {@code command} is required:
 *
 * <pre>
 * {"command": [WORD, ...], "cwd": WORD, "env": {"NAME": WORD}, "timeout": "30s",
 *  "file": {...}, "output": "whole"}
 * </pre>
 *
 * <p>A word is a string, which stands for its UTF-8, or {@code {"base64": "..."}} for other bytes.
 *
 * @param file see {@link SentFile}
 * @param wantsWholeOutput see {@link ExecOutput}
 * @param warning names the fields that are ignored
 */
record ExecPayload(
    List<Bytes> words,
    Optional<Bytes> cwd,
    Map<String, Bytes> env,
    Optional<Duration> timeout,
    Optional<JsonNode> file,
    boolean wantsWholeOutput,
    Optional<String> warning) {
  private static final List<String> FIELDS =
      List.of("command", "cwd", "env", "timeout", "file", "output");
  private static final String PLACEHOLDER = "{}";
  private static final String WHOLE = "whole";
  private static final String IGNORED =
      "the peer has ignored '%.200s' in the payload; an 'exec' knows command, cwd, env, timeout and \"output\": \"whole\"";

  /**
   * Reads a payload.
   *
   * @throws PermanentFailure if the payload is malformed, or has a misspelt field
   */
  static ExecPayload parse(byte[] bytes) {
    JsonNode json =
        Json.object(bytes)
            .filter(it -> it.path("command").isArray() && !it.path("command").isEmpty())
            .orElseThrow(() ->
                refusal(
                    "the payload of an 'exec' is {\"command\": [\"program\", \"argument\", ...]}; not '%s'",
                    Bytes.wrap(bytes).asUtf8().trim()));
    List<Bytes> words = new ArrayList<>();
    json.path("command").forEach(it -> words.add(word(it, "a word of the command")));
    return new ExecPayload(
        words,
        optional(json, "cwd").map(ExecPayload::cwd),
        optional(json, "env").map(ExecPayload::env).orElse(Map.of()),
        optional(json, "timeout").map(ExecPayload::timeout),
        optional(json, "file"),
        WHOLE.equals(json.path("output").textValue()),
        warning(json));
  }

  /** Returns the warning about fields of the user's own. Refuses a near miss of an absent field. */
  private static Optional<String> warning(JsonNode json) {
    List<String> absent = FIELDS.stream().filter(it -> !json.has(it)).toList();
    List<String> ignored = new ArrayList<>();
    for (Map.Entry<String, JsonNode> field : json.properties()) {
      String name = field.getKey();
      if (FIELDS.contains(name)) {
        continue;
      } else if (Spelling.nearest(name, absent).isPresent()) {
        throw refusal(
            "the payload of an 'exec' has no field '%s'; %s", name, Spelling.remedy(name, absent));
      }
      ignored.add(name);
    }
    optional(json, "output")
        .filter(it -> !WHOLE.equals(it.textValue()))
        .ifPresent(it -> ignored.add("output"));
    return Optional.of(String.join("', '", ignored))
        .filter(it -> !ignored.isEmpty())
        .map(IGNORED::formatted);
  }

  private static Optional<JsonNode> optional(JsonNode json, String field) {
    return Optional.ofNullable(json.get(field)).filter(it -> !it.isNull());
  }

  /**
   * Reads a word. Numbers and booleans count as their text.
   *
   * @param what the word's role, for messages
   */
  static Bytes word(JsonNode json, String what) {
    return bytesOf(json)
        .filter(it -> !Command.hasZero(it))
        .orElseThrow(() ->
            refusal(
                "%s is %s; give a string or {\"base64\": \"...\"}, without a zero byte",
                what, json.isMissingNode() ? "missing" : json));
  }

  private static Optional<Bytes> bytesOf(JsonNode json) {
    if (json.isValueNode()) {
      // Half of a surrogate pair would become a question mark.
      return Optional.of(Bytes.utf8(json.asText())).filter(it -> it.asUtf8().equals(json.asText()));
    }
    try {
      return Optional.ofNullable(json.path("base64").textValue())
          .filter(it -> json.size() == 1)
          .map(it -> Bytes.wrap(Base64.getDecoder().decode(it)));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static Bytes cwd(JsonNode json) {
    Bytes cwd = word(json, "'cwd'");
    if (cwd.isEmpty() || cwd.at(0) != '/') {
      throw refusal("'cwd' is %s; give an absolute path", json);
    }
    return cwd;
  }

  private static Map<String, Bytes> env(JsonNode json) {
    if (!json.isObject()) {
      throw refusal("'env' is %s; give an object such as {\"NAME\": \"value\"}", json);
    }
    Map<String, Bytes> env = new LinkedHashMap<>();
    for (Map.Entry<String, JsonNode> it : json.properties()) {
      if (!Command.isVariableName(it.getKey())) {
        throw refusal(
            "'env' has the name '%s'; use letters, digits and _, and no digit first", it.getKey());
      } else if (it.getValue().isNull()) {
        throw refusal("the variable %s is null; give a string, or leave it out", it.getKey());
      }
      env.put(it.getKey(), word(it.getValue(), "the variable " + it.getKey()));
    }
    return env;
  }

  private static Duration timeout(JsonNode json) {
    return DurationText.parse(json.asText())
        .filter(it -> !it.isZero())
        .orElseThrow(() -> refusal("'timeout' is %s; give a duration such as \"30s\"", json));
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static PermanentFailure refusal(String format, Object... values) {
    return new PermanentFailure(format.formatted(values));
  }

  /** Puts a path in the place of each {@code {}}, or else after the last word. */
  ExecPayload withPath(Bytes path) {
    String replacement = new String(path.toArray(), ISO_8859_1);
    List<Bytes> filled = new ArrayList<>();
    for (Bytes word : words) {
      String text = new String(word.toArray(), ISO_8859_1).replace(PLACEHOLDER, replacement);
      filled.add(Bytes.wrap(text.getBytes(ISO_8859_1)));
    }
    if (filled.equals(words)) {
      filled.add(path);
    }
    return new ExecPayload(filled, cwd, env, timeout, file, wantsWholeOutput, warning);
  }

  String program() {
    return words.get(0).asUtf8();
  }

  /** Returns the command for messages. */
  String text() {
    return words.stream().map(Bytes::asUtf8).collect(Collectors.joining(" "));
  }
}
