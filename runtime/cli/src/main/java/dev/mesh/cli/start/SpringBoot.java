package dev.mesh.cli.start;

import dev.mesh.cli.client.CliException;

/** A series of Spring Boot, for which {@code mesh new} can write a project. */
enum SpringBoot {
  V3("3.5", "3.5.16", "spring-boot-starter-web"),
  V4("4", "4.2.1", "spring-boot-starter-webmvc");

  private final String series;
  private final String version;
  private final String webStarter;

  SpringBoot(String series, String version, String webStarter) {
    this.series = series;
    this.version = version;
    this.webStarter = webStarter;
  }

  static SpringBoot named(String series) {
    for (SpringBoot boot : values()) {
      if (boot.series.equals(series)) {
        return boot;
      }
    }
    throw CliException.wrongUsage(
        "there is no template for Spring Boot '%s'; choose 3.5 or 4".formatted(series));
  }

  String fillIn(String template) {
    return template.replace("@BOOT@", version).replace("@WEB@", webStarter);
  }
}
