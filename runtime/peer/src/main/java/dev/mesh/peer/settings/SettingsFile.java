package dev.mesh.peer.settings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigRenderOptions;
import dev.mesh.client.TextFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads a file of settings, and those that it includes, however an editor has saved them. The
 * parser alone knows only UTF-8, and lets a comment run on past a line that ends with CR.
 */
public final class SettingsFile {
  private static final List<String> EXTENSIONS = List.of(".conf", ".json", ".properties");

  private SettingsFile() {}

  /**
   * Parses a file, and leaves its substitutions unresolved.
   *
   * @throws ConfigException if the file cannot be read as it was meant
   */
  public static Config read(Path file) {
    return read(file, ConfigParseOptions.defaults());
  }

  /**
   * @param options has the class loader for includes from the class path
   */
  static Config read(Path file, ConfigParseOptions options) {
    return read(file, options, List.of());
  }

  /**
   * @param outer the files whose includes have led to this one
   */
  private static Config read(Path file, ConfigParseOptions options, List<Path> outer) {
    Path place = file.toAbsolutePath().normalize();
    if (outer.contains(place)) {
      throw new ConfigException.Generic(
          "'%s' includes itself; remove that include".formatted(file));
    } else if (Files.isDirectory(file)) {
      throw new ConfigException.Generic("'%s' is a folder; name a file in it".formatted(file));
    }
    TextFile content = contentOf(file);
    if (!content.charset().equals(UTF_8) && content.text().indexOf('\0') >= 0) {
      throw new ConfigException.Generic("'%s' is not text; save it as UTF-8".formatted(file));
    }
    Config config =
        ConfigFactory.parseString(
            content.text(),
            options
                .setOriginDescription(file.toString())
                .setSyntaxFromFilename(file.toString())
                .setIncluder(
                    new Includer(
                        file,
                        Stream.concat(outer.stream(), Stream.of(place)).toList(),
                        Optional.empty())));
    if (content.hasStrayBytes()) {
      checkReadable(config, content, file);
    }
    return config;
  }

  private static TextFile contentOf(Path file) {
    try {
      return TextFile.read(file);
    } catch (IOException e) {
      throw new ConfigException.Generic("'%s' cannot be read: %s".formatted(file, e), e);
    }
  }

  /** Bytes of another encoding do no harm in a comment. */
  private static void checkReadable(Config config, TextFile content, Path file) {
    ConfigRenderOptions form = ConfigRenderOptions.concise().setFormatted(true);
    Optional<String> damaged =
        config.root().render(form).lines().filter(content::isDamaged).findFirst();
    if (damaged.isPresent()) {
      // The value may be a secret, so the message has only its key.
      throw new ConfigException.Generic(
          "'%s' has bytes that are not %s in %s; save it as UTF-8"
              .formatted(file, content.charset(), damaged.get().split(" : ", 2)[0].strip()));
    }
  }

  /** Returns the names that an include stands for: its own, or all that add an extension to it. */
  static Stream<String> namesOf(String name) {
    return EXTENSIONS.stream().anyMatch(name::endsWith)
        ? Stream.of(name)
        : EXTENSIONS.stream().map(name::concat);
  }

  private static Optional<ConfigObject> readAll(
      Path name, ConfigIncludeContext context, List<Path> outer) {
    return namesOf(name.toString())
        .map(Path::of)
        .filter(Files::exists)
        .map(it -> read(it, context.parseOptions(), outer).root())
        .reduce(ConfigObject::withFallback);
  }

  /** Reads included files like the first one, and leaves all other includes to the parser. */
  private record Includer(Path including, List<Path> open, Optional<ConfigIncluder> parser)
      implements ConfigIncluder, ConfigIncluderFile {
    @Override
    public ConfigIncluder withFallback(ConfigIncluder fallback) {
      return parser.isPresent() ? this : new Includer(including, open, Optional.of(fallback));
    }

    @Override
    public ConfigObject include(ConfigIncludeContext context, String name) {
      Optional<ConfigObject> found = readAll(including.resolveSibling(name), context, open);
      try {
        return found.orElseGet(() -> parser.orElseThrow().include(context, name));
      } catch (ConfigException.IO e) {
        throw new ConfigException.Generic(
            "'%s' requires '%s', which was not found; check that path".formatted(including, name),
            e);
      }
    }

    @Override
    public ConfigObject includeFile(ConfigIncludeContext context, File file) {
      return readAll(file.toPath(), context, open)
          .orElseGet(() -> ((ConfigIncluderFile) parser.orElseThrow()).includeFile(context, file));
    }
  }
}
