/**
 * Mesh time: the time that a majority of the registered peers agrees on. Begin with {@link
 * dev.mesh.protocols.clock.ClockAgreement}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.clock;

import org.apiguardian.api.API;
