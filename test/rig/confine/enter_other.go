//go:build !linux

package confine

import "errors"

func (State) enterNetwork() error { return errors.New("the rig runs only on Linux") }
