package hostjob

import "testing"

// Hosts store the ID, so it must stay the same in later releases.
func TestDifferencesID(t *testing.T) {
	const id = "ba6243de75a5d692" // printf 12:new user eve13:new user evey | sha256sum
	if a, b := DifferencesID([]string{"new user eve", "new user evey"}), DifferencesID([]string{"new user evey", "new user eve"}); a != id || b != id {
		t.Errorf("got %s and %s, want %s", a, b, id)
	}
	if DifferencesID([]string{"ab", "c"}) == DifferencesID([]string{"a", "bc"}) || DifferencesID(nil) != "" {
		t.Error("different lists have the same ID, or the empty list has one")
	}
}
