// Drawings take their size from the page and are never scaled, so that their text is as large as any other.

import type { RefObject } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

export interface Size {
  width: number;
  height: number;
}

/** The size in pixels of the element that gets the reference. Its size must not depend on its content. */
export function useSize(): [RefObject<SVGSVGElement | null>, Size] {
  const element = useRef<SVGSVGElement>(null);
  const [size, setSize] = useState({ width: 400, height: 360 });
  const measure = (): void => {
    const { clientWidth: width = 0, clientHeight: height = 0 } = element.current ?? {};
    if (width > 0 && height > 0)
      setSize((old) => (old.width === width && old.height === height ? old : { width, height }));
  };
  useLayoutEffect(() => {
    measure();
    const observer = new ResizeObserver(measure);
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, size];
}
