package dev.mesh.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.node.Doctor;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.cli.node.NodeException;
import dev.mesh.cli.operations.PeerOptions;
import dev.mesh.cli.start.ClassArchive;
import dev.mesh.failures.Failures;
import dev.mesh.security.PeerKeys;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code mesh up}: runs one peer in this process until a signal stops it. */
@Command(name = "up", description = "Start a peer. It runs until Ctrl-C or a TERM signal.")
public class UpCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private PeerOptions peer;

  @Override
  public Integer call() {
    try {
      Config settings = MeshNode.configuration(overrides());
      MeshNode.awaitNetwork(settings);
      Doctor doctor = new Doctor(settings);
      doctor.logMachine();
      MeshNode node = MeshNode.start(settings, doctor::logSeeds);
      PeerExit.install(node);
      LoggerFactory.getLogger(UpCommand.class)
          .info("This peer serves clients and its live page at {}; Ctrl-C stops it", node.url());
      onStarted(node);
      if (settings.getString(PeerKeys.SETTING).isEmpty()) { // the writer's peers have no TLS
        ClassArchive.ofLauncher()
            .ifPresent(
                it -> it.writeInBackground(LoggerFactory.getLogger(ClassArchive.class)::info));
      }
      node.ended().toCompletableFuture().join();
      return ExitCode.DONE;
    } catch (ConfigException e) {
      throw CliException.wrongUsage(e.getMessage());
    } catch (NodeException e) {
      boolean wrongSetting = e.getCause() instanceof ConfigException;
      throw new CliException(wrongSetting ? ExitCode.WRONG_USAGE : ExitCode.FAILED, e.getMessage());
    } catch (CompletionException e) {
      throw new CliException(ExitCode.FAILED, Failures.describe(e));
    } catch (Error e) { // the peer's threads would keep the process alive
      LoggerFactory.getLogger(UpCommand.class).error("This peer cannot start", e);
      throw new CliException(ExitCode.FAILED, Failures.describe(e));
    }
  }

  /** Called when the peer has started. */
  protected void onStarted(MeshNode node) {}

  protected final CommandSpec spec() {
    return spec;
  }

  protected final String name() {
    return peer.name();
  }

  protected Config overrides() {
    return peer.overrides();
  }
}
