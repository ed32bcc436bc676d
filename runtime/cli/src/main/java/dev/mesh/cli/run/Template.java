package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A command with the replacement strings of GNU parallel. For the input {@code a/b.txt}:
 *
 * <pre>
 * {}    a/b.txt
 * {.}   a/b
 * {/}   b.txt
 * {//}  a
 * {/.}  b
 * {#}   the number of the command, from 1
 * </pre>
 *
 * <p>All but the first are plain text after a dollar sign and inside a second pair of braces, where
 * they belong to a shell ({@code ${#}}) or to a template language ({@code {{.}}}).
 */
final class Template {
  static final String WHOLE_INPUT = "{}";

  private static final String NUMBER = "{#}";
  private static final String PART = "\\{(?:\\.|/|//|/\\.|#)\\}";
  private static final Pattern STANDARD =
      Pattern.compile("\\{\\}|(?<![${])%1$s|(?<=\\{)%1$s(?!\\})".formatted(PART));
  private static final Pattern PLAIN = Pattern.compile(WHOLE_INPUT, Pattern.LITERAL);

  private final List<String> words;
  private final Pattern replaced;

  private Template(List<String> words, Pattern replaced) {
    this.words = words;
    this.replaced = replaced;
  }

  /** Returns the template for a command. Without a replacement string, the inputs come last. */
  static Template of(List<String> command) {
    return appending(command, STANDARD);
  }

  /** Returns a template like {@link #of}, whose only replacement string is {@code {}}. */
  static Template plain(List<String> command) {
    return appending(command, PLAIN);
  }

  private static Template appending(List<String> command, Pattern replaced) {
    List<String> words = new ArrayList<>(command);
    if (command.stream().noneMatch(replaced.asPredicate())) {
      words.add(WHOLE_INPUT);
    }
    return new Template(words, replaced);
  }

  /** Returns the template for a single name, to which nothing is added. */
  static Template ofName(String name) {
    return new Template(List.of(name), STANDARD);
  }

  /** Returns a template that replaces only {@code marker}, as {@code xargs -I} does. */
  static Template withMarker(List<String> command, String marker) {
    return new Template(command, Pattern.compile(marker, Pattern.LITERAL));
  }

  /**
   * Returns the words of one command. A replacement string becomes one word for each input: text
   * before the string joins the first input, and text after it joins the last.
   */
  List<String> fill(List<String> inputs, long number) {
    List<String> command = new ArrayList<>();
    for (String word : words) {
      if (!inputs.isEmpty() || word.equals(NUMBER) || !replaced.matcher(word).matches()) {
        command.addAll(fill(word, inputs, number));
      }
    }
    return command;
  }

  private List<String> fill(String word, List<String> inputs, long number) {
    List<String> filled = new ArrayList<>();
    StringBuilder current = new StringBuilder();
    Matcher found = replaced.matcher(word);
    while (found.find()) {
      found.appendReplacement(current, "");
      List<String> values = values(found.group(), inputs, number);
      for (int i = 0; i < values.size(); i++) {
        if (i > 0) {
          filled.add(current.toString());
          current.setLength(0);
        }
        current.append(values.get(i));
      }
    }
    filled.add(found.appendTail(current).toString());
    return filled;
  }

  /**
   * Returns the words for a file that is sent with its task. They keep {@code {}}, which the peer
   * replaces with the path of its copy.
   */
  List<String> fillForCopy(String file, long number) {
    return words.stream()
        .map(word ->
            replaced
                .matcher(word)
                .replaceAll(it -> Matcher.quoteReplacement(forCopy(it.group(), file, number))))
        .toList();
  }

  private String forCopy(String string, String file, long number) {
    if (string.equals(WHOLE_INPUT) || !replaced.equals(STANDARD)) {
      return WHOLE_INPUT;
    }
    String value = values(string, List.of(file), number).get(0);
    if (value.contains(WHOLE_INPUT)) {
      throw CliException.wrongUsage(
          "with --send, %s cannot stand for '%s', because the peer replaces each {}; rename the file"
              .formatted(string, value));
    }
    return value;
  }

  private List<String> values(String string, List<String> inputs, long number) {
    if (!replaced.equals(STANDARD)) {
      return inputs;
    } else if (string.equals(NUMBER)) {
      return List.of(Long.toString(number));
    }
    return inputs.stream().map(input -> part(string, input)).toList();
  }

  private static String part(String string, String input) {
    return switch (string) {
      case "{.}" -> withoutExtension(input);
      case "{/}" -> fileName(input);
      case "{//}" -> folder(input);
      case "{/.}" -> withoutExtension(fileName(input));
      default -> input;
    };
  }

  static String fileName(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static String withoutExtension(String path) {
    int dot = path.lastIndexOf('.');
    return dot > path.lastIndexOf('/') ? path.substring(0, dot) : path;
  }

  /** Returns what {@code dirname} prints. */
  private static String folder(String path) {
    String name = withoutLastSlashes(path);
    String folder = withoutLastSlashes(name.substring(0, name.lastIndexOf('/') + 1));
    if (folder.isEmpty()) {
      return path.startsWith("/") ? "/" : ".";
    }
    return folder;
  }

  private static String withoutLastSlashes(String path) {
    int end = path.length();
    while (end > 0 && path.charAt(end - 1) == '/') {
      end--;
    }
    return path.substring(0, end);
  }
}
