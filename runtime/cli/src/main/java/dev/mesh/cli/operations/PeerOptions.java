package dev.mesh.cli.operations;

import static dev.mesh.cli.client.CliException.checkRange;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import dev.mesh.cli.security.KeyFolder;
import dev.mesh.peer.settings.SettingsFile;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.HostPort;
import dev.mesh.security.PeerKeys;
import dev.mesh.task.service.ExecSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of {@code mesh up} and {@code mesh doctor}, which describe a peer. */
public final class PeerOptions {
  private static final String DEFAULT_DATA = "mesh-data";

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = "--name",
      description = "Name of the peer. It becomes the first part of the peer's id.")
  private String name;

  @Option(
      names = "--host",
      description =
          "Address at which other peers reach this machine. Default: derived from the seeds.")
  private String host;

  @Option(names = "--port", description = "Port for other peers (7600). 0 takes a free port.")
  private Integer port;

  @Option(
      names = "--http",
      paramLabel = "PORT",
      description = "Port for clients (7070). 0 takes a free port.")
  private Integer http;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Folder for the peer's data (mesh-data).")
  private Path data;

  @Option(
      names = "--seeds",
      split = ",",
      paramLabel = "HOST:PORT",
      description = "Peers to contact first.")
  private List<String> seeds;

  @Option(
      names = "--expect",
      paramLabel = "N",
      description = "Number of peers that together create a new mesh.")
  private Integer expect;

  @Option(
      names = "--ledgers",
      paramLabel = "N",
      description =
          "Number of task ledgers of a new mesh (1). Several spread the scheduling over many machines.")
  private Integer ledgers;

  @Option(
      names = "--zone",
      description =
          "Failure domain of the machine, such as a rack. Replicas are spread over zones.")
  private String zone;

  @Option(
      names = "--capabilities",
      split = ",",
      paramLabel = "A,B",
      description = "Capabilities of the peer, for tasks that need them.")
  private List<String> capabilities;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "File with settings in HOCON. Options override it.")
  private Path config;

  @Option(
      names = "--allow-exec",
      arity = "0..1",
      fallbackValue = ExecSettings.ANY,
      paramLabel = "A,B",
      description = "Let tasks of kind exec run these programs, or any program if none is named.")
  private String programs;

  @Option(
      names = "--secure",
      arity = "0..1",
      fallbackValue = KeyFolder.DEFAULT + "/" + KeyFolder.FIRST + ".pem",
      paramLabel = "FILE",
      description =
          "Use TLS with this file from 'mesh keys' (${FALLBACK-VALUE}). Peers then need a certificate, and clients a token.")
  private String keys;

  @Option(
      names = "--insecure",
      description = "Let other machines use this peer without TLS and tokens.")
  private boolean insecure;

  @Option(
      names = "--witness",
      description =
          "Vote and keep data, but run no tasks. Useful as a small third peer if you have only two large machines.")
  private boolean witness;

  public String name() {
    return name;
  }

  /**
   * Returns the settings from the options and the configuration file. Options override the file.
   */
  public Config overrides() {
    Map<String, Object> options = new HashMap<>();
    put(options, "mesh.peer-name", name);
    put(options, "pekko.remote.artery.canonical.hostname", host);
    put(options, "pekko.remote.artery.canonical.port", checkPort("--port", port));
    put(options, "mesh.http.port", checkPort("--http", http));
    put(options, "mesh.data-dir", data == null ? null : data.toString());
    put(options, "mesh.seeds", checkSeeds());
    put(options, "mesh.expect", expect);
    put(options, "mesh.replication.ledgers", ledgers);
    put(options, "mesh.zone", checkZone());
    put(options, "mesh.capabilities", capabilities);
    put(options, "mesh.tasks.exec.allow", programs == null ? null : List.of(programs.split(",")));
    if (programs != null) {
      options.put("mesh.work.allow-exec", null); // the option also overrides the deprecated key
    }
    put(options, PeerKeys.SETTING, checkKeys());
    put(options, "mesh.security.insecure", insecure ? true : null);
    return ConfigFactory.parseMap(options, "options of mesh up")
        .withFallback(file())
        .withFallback(
            witness ? ConfigFactory.parseResources("mesh-witness.conf") : ConfigFactory.empty())
        .withFallback(ConfigFactory.parseMap(joinIfSeedsOnly()))
        .withFallback(ConfigFactory.parseMap(Map.of("mesh.data-dir", DEFAULT_DATA)));
  }

  /**
   * Returns the setting {@code mesh.expect = 0} if {@code --seeds} is given, so that the peer joins
   * an existing mesh and never creates a new one. {@code --expect} and the configuration file
   * override this setting.
   */
  private Map<String, Object> joinIfSeedsOnly() {
    return seeds == null || seeds.isEmpty() ? Map.of() : Map.of("mesh.expect", 0);
  }

  private static void put(Map<String, Object> options, String key, Object value) {
    if (value != null) {
      options.put(key, value);
    }
  }

  private String checkZone() {
    if (witness && zone != null) {
      throw wrongUsage("a witness has a zone of its own; leave out --zone " + zone);
    }
    return witness ? Directory.WITNESS_ZONE : zone;
  }

  private Integer checkPort(String option, Integer value) {
    if (value != null) {
      checkRange(spec, option, value, 0, 65_535);
    }
    return value;
  }

  /**
   * Refuses an empty key file name, which would turn security off. An unset shell variable can
   * cause such a name.
   */
  private String checkKeys() {
    if (keys != null && keys.isEmpty()) {
      throw wrongUsage("--secure names no file; give one from 'mesh keys issue'");
    }
    return keys;
  }

  private List<String> checkSeeds() {
    if (seeds != null) {
      for (String seed : seeds) {
        if (HostPort.parse(seed).isEmpty()) {
          throw wrongUsage(
              "--seeds '%s' is not host:port, like %s".formatted(seed, HostPort.EXAMPLES));
        }
      }
    }
    return seeds;
  }

  private Config file() {
    if (config == null) {
      return ConfigFactory.empty();
    }
    if (!Files.isReadable(config)) {
      throw wrongUsage("cannot read --config '%s'; check the path".formatted(config));
    }
    try {
      return SettingsFile.read(config);
    } catch (ConfigException e) {
      throw wrongUsage("--config " + e.getMessage());
    } catch (StackOverflowError e) { // the parser has no bound of its own
      throw wrongUsage("--config '%s' is nested too deeply; flatten it".formatted(config));
    }
  }

  private ParameterException wrongUsage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
