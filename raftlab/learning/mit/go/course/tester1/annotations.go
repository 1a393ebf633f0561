// Package tester replaces the course's tester, of which a solution uses only the Persister and annotations.
package tester

// Annotations are only used by the course tester's timeline, so they are no-ops here.

func Annotate(...any)                {}
func AnnotatePoint(...any)           {}
func AnnotatePointColor(...any)      {}
func AnnotateInterval(...any)        {}
func AnnotateIntervalColor(...any)   {}
func AnnotateContinuous(...any)      {}
func AnnotateContinuousColor(...any) {}
func AnnotateContinuousEnd(...any)   {}
func AnnotateInfo(...any)            {}
func AnnotateInfoInterval(...any)    {}
func GetAnnotateTimestamp() int64    { return 0 }
