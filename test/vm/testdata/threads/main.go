// Command threads starts 1,000 threads and keeps them. Go's runtime ends the program if the kernel refuses one.
package main

import (
	"runtime"
	"time"
)

func main() {
	for range 1000 {
		go func() {
			runtime.LockOSThread()
			time.Sleep(time.Hour)
		}()
	}
	time.Sleep(time.Hour)
}
