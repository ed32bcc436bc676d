/**
 * Writes the audit log: who has changed what, and who was refused. Begin with {@link
 * dev.mesh.http.audit.Audit}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.http.audit;

import org.apiguardian.api.API;
