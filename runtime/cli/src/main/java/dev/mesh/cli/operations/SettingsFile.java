package dev.mesh.cli.operations;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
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
import dev.mesh.wire.JsonFields;
import java.io.File;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads a file of settings, and those that it includes, however an editor has saved them. The
 * parser alone knows only UTF-8, and lets a comment run on past a line that ends with CR.
 */
final class SettingsFile {
  private static final List<String> EXTENSIONS = List.of(".conf", ".json", ".properties");
  private static final String UNREADABLE = "\uFFFD";

  private SettingsFile() {}

  /**
   * @throws ConfigException if the file cannot be read as it was meant
   */
  static Config read(Path file) {
    return read(file, List.of());
  }

  /**
   * @param outer the files whose includes have led to this one
   */
  private static Config read(Path file, List<Path> outer) {
    Path place = file.toAbsolutePath().normalize();
    if (outer.contains(place)) {
      throw new ConfigException.Generic(
          "'%s' includes itself; remove that include".formatted(file));
    } else if (Files.isDirectory(file)) {
      throw new ConfigException.Generic("'%s' is a folder; name a file in it".formatted(file));
    }
    byte[] bytes = bytesOf(file);
    Charset charset = charsetOf(bytes);
    String text = new String(bytes, charset);
    if (!charset.equals(UTF_8) && text.indexOf('\0') >= 0) {
      throw new ConfigException.Generic("'%s' is not text; save it as UTF-8".formatted(file));
    }
    Config config =
        ConfigFactory.parseString(
            text.replaceAll("\r(?!\n)", "\n").replaceFirst("^\uFEFF", ""),
            ConfigParseOptions.defaults()
                .setOriginDescription(file.toString())
                .setSyntaxFromFilename(file.toString())
                .setIncluder(
                    new Includer(
                        file,
                        Stream.concat(outer.stream(), Stream.of(place)).toList(),
                        Optional.empty())));
    if (charset.equals(UTF_8) && JsonFields.utf8(bytes).isEmpty()) {
      checkReadable(config, file);
    }
    return config;
  }

  private static byte[] bytesOf(Path file) {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new ConfigException.Generic("'%s' cannot be read: %s".formatted(file, e), e);
    }
  }

  /** Settings begin with a character of ASCII, whose other byte in UTF-16 is zero. */
  private static Charset charsetOf(byte[] bytes) {
    if (bytes.length < 2) {
      return UTF_8;
    } else if (bytes[0] == 0 || bytes[1] == 0) {
      return bytes[0] == 0 ? UTF_16BE : UTF_16LE;
    }
    return bytes[0] == (byte) 0xFE || bytes[0] == (byte) 0xFF ? UTF_16 : UTF_8;
  }

  /** Bytes of another encoding do no harm in a comment. */
  private static void checkReadable(Config config, Path file) {
    ConfigRenderOptions form = ConfigRenderOptions.concise().setFormatted(true);
    Optional<String> damaged =
        config.root().render(form).lines().filter(it -> it.contains(UNREADABLE)).findFirst();
    if (damaged.isPresent()) {
      // The value may be a secret, so the message has only its key.
      throw new ConfigException.Generic(
          "'%s' has bytes that are not UTF-8 in %s; save it as UTF-8"
              .formatted(file, damaged.get().split(" : ", 2)[0].strip()));
    }
  }

  /** Reads the files that a name stands for: itself, or all that add an extension to it. */
  private static Optional<ConfigObject> readAll(Path name, List<Path> outer) {
    boolean hasExtension = EXTENSIONS.stream().anyMatch(name.toString()::endsWith);
    return (hasExtension ? Stream.of(name) : EXTENSIONS.stream().map(it -> Path.of(name + it)))
        .filter(Files::exists)
        .map(it -> read(it, outer).root())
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
      Optional<ConfigObject> found = readAll(including.resolveSibling(name), open);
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
      return readAll(file.toPath(), open)
          .orElseGet(() -> ((ConfigIncluderFile) parser.orElseThrow()).includeFile(context, file));
    }
  }
}
