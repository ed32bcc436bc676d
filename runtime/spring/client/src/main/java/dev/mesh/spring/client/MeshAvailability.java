package dev.mesh.spring.client;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Lets Spring's readiness wait for the mesh. This class publishes no event, because an event of its
 * own would undo the application's refusal of traffic.
 */
final class MeshAvailability extends ApplicationAvailabilityBean {
  private final ObjectProvider<MeshConnection> connection;

  MeshAvailability(ObjectProvider<MeshConnection> connection) {
    this.connection = connection;
  }

  @Override
  public <S extends AvailabilityState> AvailabilityChangeEvent<S> getLastChangeEvent(
      Class<S> type) {
    AvailabilityChangeEvent<S> last = super.getLastChangeEvent(type);
    boolean isAccepting = last != null && ReadinessState.ACCEPTING_TRAFFIC.equals(last.getState());
    return isAccepting && connection.getObject().holdsTrafficBack()
        ? new AvailabilityChangeEvent<>(this, type.cast(ReadinessState.REFUSING_TRAFFIC))
        : last;
  }
}
