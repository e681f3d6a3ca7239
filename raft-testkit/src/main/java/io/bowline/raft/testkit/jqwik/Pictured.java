package io.bowline.raft.testkit.jqwik;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.PropagationMode;

/**
 * On a property that calls {@link RaftProperty#run}, or on its class: its failure names a picture
 * of the run that is left after shrinking. A run that does not repeat is told so, and is not
 * shrunk.
 */
@Target({ElementType.METHOD, ElementType.TYPE, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Documented
@AddLifecycleHook(value = PictureHook.class, propagateTo = PropagationMode.ALL_DESCENDANTS)
public @interface Pictured {}
