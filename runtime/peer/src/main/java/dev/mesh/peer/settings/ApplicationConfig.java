package dev.mesh.peer.settings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigParseable;
import dev.mesh.client.TextFile;
import dev.mesh.persistence.SettingWarning;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLStreamHandler;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Loads an application's own settings, from {@code application.conf} or {@code -Dconfig.file}, with
 * their includes. These files also belong to other libraries, so the parser reads each by its own
 * rules, unless it would misread the whole file.
 */
public final class ApplicationConfig {
  private ApplicationConfig() {}

  /** Works like {@link ConfigFactory#defaultApplication(ClassLoader)}. */
  public static Config load(ClassLoader loader) {
    ConfigParseOptions options =
        ConfigParseOptions.defaults()
            .setClassLoader(new Resources(loader))
            .setIncluder(new Includer(Optional.empty()));
    boolean hasOtherSource =
        Stream.of("config.resource", "config.url", "config.strategy")
            .anyMatch(it -> System.getProperty(it) != null);
    return Optional.ofNullable(System.getProperty("config.file"))
        .map(File::new)
        .filter(file -> !hasOtherSource && isMisread(file))
        .map(file -> SettingsFile.read(file.toPath(), options))
        .orElseGet(() -> ConfigFactory.defaultApplication(options));
  }

  /** Returns a warning for each of our values in which the parser has replaced invalid bytes. */
  static List<SettingWarning> findStrayBytes(Config root) {
    return root.withOnlyPath("mesh").entrySet().stream()
        .filter(it -> it.getValue().unwrapped().toString().contains(TextFile.STRAY))
        .map(it ->
            new SettingWarning(
                "%s: %s had bytes that are not UTF-8, and has U+FFFD in their place; save the file as UTF-8"
                    .formatted(it.getValue().origin().description(), it.getKey())))
        .toList();
  }

  /** The parser knows only UTF-8, ends a comment only at LF, and skips no mark in properties. */
  private static boolean isMisread(String name, byte[] bytes) {
    String asUtf8 = new String(bytes, UTF_8);
    return !TextFile.charsetOf(bytes).equals(UTF_8)
        || (asUtf8.contains("\r") && !asUtf8.contains("\n"))
        || (name.endsWith(".properties") && !TextFile.withoutMark(asUtf8).equals(asUtf8));
  }

  private static boolean isMisread(File file) {
    try {
      return file.isFile() && isMisread(file.getName(), Files.readAllBytes(file.toPath()));
    } catch (IOException e) {
      return false; // the parser reports such a file, or skips it if it is optional
    }
  }

  /** Gives included files to {@link SettingsFile} if the parser would misread them. */
  private record Includer(Optional<ConfigIncluder> parser)
      implements ConfigIncluder, ConfigIncluderFile {
    @Override
    public ConfigIncluder withFallback(ConfigIncluder fallback) {
      return parser.isPresent() ? this : new Includer(Optional.of(fallback));
    }

    @Override
    public ConfigObject include(ConfigIncludeContext context, String name) {
      Stream<String> files =
          SettingsFile.namesOf(name)
              .map(context::relativeTo)
              .filter(Objects::nonNull)
              .map(ConfigParseable::origin)
              .filter(it -> it.resource() == null && it.filename() != null)
              .map(it -> it.filename());
      return readIfMisread(files, context)
          .orElseGet(() -> parser.orElseThrow().include(context, name));
    }

    @Override
    public ConfigObject includeFile(ConfigIncludeContext context, File file) {
      return readIfMisread(SettingsFile.namesOf(file.getPath()), context)
          .orElseGet(() -> ((ConfigIncluderFile) parser.orElseThrow()).includeFile(context, file));
    }

    private static Optional<ConfigObject> readIfMisread(
        Stream<String> names, ConfigIncludeContext context) {
      List<File> files = names.map(File::new).filter(File::isFile).toList();
      if (files.stream().noneMatch(ApplicationConfig::isMisread)) {
        return Optional.empty();
      }
      return files.stream()
          .map(it -> SettingsFile.read(it.toPath(), context.parseOptions()).root())
          .reduce(ConfigObject::withFallback);
    }
  }

  /** Shows the parser the resources that it would misread as plain UTF-8. */
  private static final class Resources extends ClassLoader {
    Resources(ClassLoader application) {
      super(application);
    }

    @Override
    @SuppressWarnings("deprecation") // URL.of refuses a handler for the protocol "file"
    public Enumeration<URL> getResources(String name) throws IOException {
      List<URL> all = new ArrayList<>();
      for (URL url : Collections.list(getParent().getResources(name))) {
        try (InputStream in = url.openStream()) {
          byte[] bytes = in.readAllBytes();
          all.add(
              isMisread(name, bytes)
                  ? new URL(null, url.toExternalForm(), serving(TextFile.of(bytes).text()))
                  : url);
        }
      }
      return Collections.enumeration(all);
    }

    private static URLStreamHandler serving(String text) {
      return new URLStreamHandler() {
        @Override
        protected URLConnection openConnection(URL url) {
          return new URLConnection(url) {
            @Override
            public void connect() {}

            @Override
            public InputStream getInputStream() {
              return new ByteArrayInputStream(text.getBytes(UTF_8));
            }
          };
        }
      };
    }
  }
}
