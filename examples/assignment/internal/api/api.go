// Package api defines the RPC that clients call. The course prescribes its Spanish names.
package api

const (
	Service = "NodoRaft"
	Submit  = Service + ".SometerOperacionRaft"
	Read    = "leer"
	Write   = "escribir"
)

// TipoOperacion is a request: the operation, the key and the value.
type TipoOperacion struct{ Operacion, Clave, Valor string }

// ResultadoRemoto is the response. If EsLider is false, the node has executed nothing.
type ResultadoRemoto struct {
	ValorADevolver string
	EsLider        bool
}
