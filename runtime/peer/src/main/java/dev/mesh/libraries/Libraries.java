package dev.mesh.libraries;

import com.fasterxml.jackson.core.Versioned;
import java.lang.module.ModuleDescriptor.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Refuses a class path on which a peer would fail later with a {@link LinkageError}. An
 * application's build, and not the mesh's, chooses the versions of the libraries that both use.
 */
public final class Libraries {
  private static final String JACKSON = "2.19";
  private static final String NETTY = "4.1.104";
  private static final Pattern NUMBERS = Pattern.compile("(\\d+\\.\\d+)(\\.\\d+)?");

  /** A class of each of Netty's modules. A module builds on those before it. */
  private static final List<String> NETTY_CLASSES =
      List.of(
          "io.netty.util.Version",
          "io.netty.buffer.ByteBuf",
          "io.netty.channel.Channel",
          "io.netty.handler.codec.ByteToMessageDecoder",
          "io.netty.handler.ssl.SslHandler");

  /** A library on the class path. */
  record Library(String name, String version) {
    boolean isOlderThan(String other) {
      return Version.parse(part(0)).compareTo(Version.parse(other)) < 0;
    }

    /** Returns the first two numbers of the version. */
    String series() {
      return part(1);
    }

    private String part(int group) {
      Matcher numbers = NUMBERS.matcher(version);
      return numbers.lookingAt() ? numbers.group(group) : "0";
    }
  }

  private Libraries() {}

  /**
   * Checks the libraries of a peer.
   *
   * @throws IllegalStateException with the version that was found, and the one that is needed
   */
  public static void checkPeer() {
    checkJackson(
        List.of(
            jackson("jackson-core", new com.fasterxml.jackson.core.json.PackageVersion()),
            jackson("jackson-databind", new com.fasterxml.jackson.databind.cfg.PackageVersion())));
    checkNetty(netty(NETTY_CLASSES));
    PekkoInternals.check(PekkoInternals.USED);
  }

  /**
   * Checks the libraries that {@code mesh-server} needs in addition.
   *
   * @throws IllegalStateException with the version that is needed
   */
  public static void checkServer() {
    List<String> classes = new ArrayList<>(NETTY_CLASSES);
    classes.add("io.netty.handler.codec.http.HttpRequestDecoder");
    checkNetty(netty(classes));
    require(
        "io.micrometer.prometheusmetrics.PrometheusMeterRegistry",
        "io.micrometer:micrometer-registry-prometheus 1.13");
    require("reactor.core.publisher.Sinks", "io.projectreactor:reactor-core 3.4");
  }

  static void checkJackson(List<Library> modules) {
    modules.forEach(it -> requireAtLeast(it, JACKSON, "com.fasterxml.jackson:jackson-bom"));
  }

  /** Checks Netty's modules, of which each builds on those before it in the list. */
  static void checkNetty(List<Library> modules) {
    modules.forEach(it -> requireAtLeast(it, NETTY, "io.netty:netty-bom"));
    for (int i = 1; i < modules.size(); i++) {
      Library lower = modules.get(i - 1);
      Library upper = modules.get(i);
      if (lower.isOlderThan(upper.series())) {
        throw new IllegalStateException(
            "the class path mixes %s %s with %s %s; import io.netty:netty-bom %s in your build"
                .formatted(
                    lower.name(), lower.version(), upper.name(), upper.version(), upper.version()));
      }
    }
  }

  private static void requireAtLeast(Library library, String needed, String bom) {
    if (library.isOlderThan(needed)) {
      throw new IllegalStateException(
          "the class path has %s %s, but the mesh needs %s or later; import a newer %s in your build, or use Spring Boot 3.5 or later"
              .formatted(library.name(), library.version(), needed, bom));
    }
  }

  private static Library jackson(String name, Versioned module) {
    return new Library(name, module.version().toString());
  }

  /** Leaves out the modules whose manifests are lost, as in a jar that merges all libraries. */
  private static List<Library> netty(List<String> classes) {
    return classes.stream()
        .map(name -> require(name, "Netty " + NETTY).getPackage())
        .filter(it -> String.valueOf(it.getImplementationTitle()).startsWith("Netty/"))
        .map(it -> new Library(it.getImplementationTitle(), it.getImplementationVersion()))
        .toList();
  }

  private static Class<?> require(String className, String library) {
    try {
      return Class.forName(className, false, Libraries.class.getClassLoader());
    } catch (ClassNotFoundException | LinkageError e) {
      throw new IllegalStateException(
          "the class path has no usable %s; add %s or later to your build, with all its modules in one version"
              .formatted(className, library),
          e);
    }
  }
}
