/**
 * Binary forms that follow from the declaration of a record. {@link
 * dev.mesh.protocols.tasks.forms.Forms} derives them, and {@link
 * dev.mesh.protocols.tasks.forms.Family} tells the records of a sealed interface apart.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.protocols.tasks.forms;

import org.apiguardian.api.API;
