package dev.mesh.peer;

import com.typesafe.config.Config;
import dev.mesh.libraries.Libraries;
import dev.mesh.peer.join.ClusterRefusal;
import dev.mesh.peer.join.JoinException;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.peer.settings.UnusedSettings;
import dev.mesh.peer.settings.UnusedSettings.Http;
import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.OldSettings;
import dev.mesh.persistence.SettingWarning;
import dev.mesh.persistence.store.StoreExtension;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Starts the {@link Peer} of an actor system, once, and warns of its {@link UnusedSettings}. An
 * embedded peer also gets its {@link EmbeddedServer}, if the application has set the port.
 */
public final class PeerStart implements Extension {
  private static final ExtensionId<PeerStart> ID = Extensions.typed(PeerStart::new);

  private final Peer peer;

  private PeerStart(ActorSystem<?> system) {
    Libraries.checkPeer();
    Config config = OldSettings.translate(system.settings().config());
    boolean isLaunched = system.settings().setup().get(EventsSetup.class).isPresent();
    boolean wantsServer = !isLaunched && OldSettings.isSetByUser(config, UnusedSettings.HTTP_PORT);
    Optional<EmbeddedServer> server = wantsServer ? EmbeddedServer.installed() : Optional.empty();
    server.ifPresent(it -> it.check(config)); // a peer that cannot serve its clients must not join
    this.peer = startPeer(system);
    Http http = isLaunched || server.isPresent() ? Http.SERVED : Http.withoutServer(wantsServer);
    StoreExtension store = StoreExtension.get(system);
    UnusedSettings.Situation situation =
        new UnusedSettings.Situation(
            http,
            !isLaunched && store.isGiven(),
            peer.state().self(),
            PeerMetadata.in(store.store()).mesh().map(mesh -> mesh.founders().size()));
    UnusedSettings.find(config, situation).forEach(SettingWarning::log);
    server.ifPresent(it -> it.start(system, peer));
  }

  /** Starts the peer. The cluster may have refused the actor system, and ended it, meanwhile. */
  private static Peer startPeer(ActorSystem<?> system) {
    ClusterRefusal refusal = ClusterRefusal.get(system);
    try {
      Peer started = Peer.get(system);
      refusal.onRefused(started.lifecycle()::refuse);
      return started;
    } catch (RuntimeException e) {
      throw refusal.reason().<RuntimeException>map(JoinException::new).orElse(e);
    }
  }

  /** Returns the peer of an actor system. The first call starts the peer, and blocks. */
  public static Peer run(ActorSystem<?> system) {
    return system.registerExtension(ID).peer;
  }
}
